import { type ReactNode, useState } from "react";
import { useAll } from "@/api/queries";
import { ErrorNotice } from "@/components/Await";
import { type Option, SelectField, TextField } from "@/components/Fields";

/** The API's value for a workspace without an AWS account. */
export const NO_AWS_ACCOUNT = "global";
const UNREGISTERED = "unregistered";

/** An optional field can stay empty, which means unchanged. */
export function AwsAccountField({
  defaultValue,
  optional = !defaultValue,
}: {
  defaultValue?: string;
  optional?: boolean;
}): ReactNode {
  const { data: accounts = [], error } = useAll("/api/v1/aws-accounts", {});
  const [choice, setChoice] = useState(defaultValue ?? "");
  const isUnregistered = choice === UNREGISTERED;
  const options: Option[] = [
    [NO_AWS_ACCOUNT, "None"],
    ...accounts.map(({ account_id: id, name }): Option => [id, `${name} (${id})`]),
    [UNREGISTERED, "Another account…"],
  ];
  return (
    <div className="stack tight">
      <SelectField
        name={isUnregistered ? "aws_account_choice" : "aws_account_id"}
        label="AWS account"
        options={optional ? [["", "Unchanged"], ...options] : options}
        value={choice}
        onChange={({ target }) => setChoice(target.value)}
      />
      <ErrorNotice error={error} title="The AWS accounts could not be loaded" />
      {isUnregistered && (
        <TextField
          name="aws_account_id"
          label="Account ID"
          hint="12 digits."
          pattern="\d{12}"
          required
          mono
        />
      )}
    </div>
  );
}
