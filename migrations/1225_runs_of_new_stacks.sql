-- Whether the plan reached its Terraform workspace without selecting it. The apply must do the same.
ALTER TABLE runs ADD COLUMN is_new_stack boolean NOT NULL DEFAULT false;
