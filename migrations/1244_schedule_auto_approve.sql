-- Whether an admin has let the schedule approve its runs. An approval of another command did not count.
ALTER TABLE schedules ADD COLUMN auto_approve boolean NOT NULL DEFAULT false;
UPDATE schedules SET auto_approve = true WHERE approved_command = command;
-- squawk-ignore ban-drop-column
ALTER TABLE schedules DROP COLUMN approved_command;
