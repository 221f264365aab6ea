import { type ComponentProps, Fragment, type ReactNode, useState } from "react";
import { useSearch } from "@/app/location";
import { Command } from "@/components/Code";
import { Message } from "@/components/Message";
import { Facts } from "@/components/Page";
import { Tag } from "@/components/Status";
import styles from "./ApiReference.module.css";
import { type Content, type Operation, propertiesOf, type Property, type Schemas, typeOf } from "./document";

export function OperationDetails({
  operation,
  schemas,
}: {
  operation: Operation;
  schemas: Schemas;
}): ReactNode {
  const {
    method,
    path,
    operationId,
    summary,
    description,
    parameters = [],
    requestBody,
    responses,
  } = operation;
  const [search, setSearch] = useSearch();
  const isOpen = search.operation === operationId;
  const toggle: ComponentProps<"summary">["onClick"] = (event) => {
    event.preventDefault();
    void setSearch({ operation: isOpen ? undefined : operationId });
  };
  const statuses = Object.entries(responses);
  return (
    <details className={styles.operation} open={isOpen}>
      <summary onClick={toggle}>
        <b>{method}</b>
        <code>{path}</code>
        <span>
          <Message text={summary} />
        </span>
      </summary>
      {isOpen && (
        <div className="stack">
          {description && (
            <p>
              <Message text={description} />
            </p>
          )}
          <Command text={curlOf(operation)} />
          {parameters.length > 0 && <h2>Parameters</h2>}
          <Fields
            schemas={schemas}
            fields={parameters.map(
              ({ name, required = false, schema = {}, description = "", in: place }) => ({
                name,
                required,
                schema,
                description: `In the ${place}. ${description}`,
              }),
            )}
          />
          {requestBody && <Body title="Request body" body={requestBody} schemas={schemas} />}
          {statuses
            .filter(([status]) => status < "400")
            .map(([status, body]) => (
              <Body key={status} title={`Response ${status}`} body={body} schemas={schemas} />
            ))}
          <h2>Errors</h2>
          <Facts
            items={statuses
              .filter(([status]) => status >= "400")
              .map(([status, { description }]) => [status, <Message text={description} />])}
          />
        </div>
      )}
    </details>
  );
}

function curlOf({ method, path, parameters, requestBody }: Operation): string {
  return [
    `curl${method === "GET" ? "" : ` -X ${method}`} '${location.origin}${path}'`,
    '-H "Authorization: Bearer $PLUMB_API_KEY"',
    parameters?.some(({ name, required }) => name === "If-Match" && required) && '-H "If-Match: $ETAG"',
    requestBody?.content?.["application/json"] && "--json @body.json",
  ]
    .filter(Boolean)
    .join(" \\\n  ");
}

function Body({ title, body, schemas }: { title: string; body: Content; schemas: Schemas }): ReactNode {
  return (
    <div className="stack tight">
      <h2>{title}</h2>
      {body.description && (
        <p>
          <Message text={body.description} />
        </p>
      )}
      {Object.entries(body.content ?? {}).map(([mediaType, { schema = {} }]) => (
        <Fragment key={mediaType}>
          <code className="muted">
            {mediaType}: {typeOf(schema, schemas)}
          </code>
          <Fields fields={propertiesOf(schema, schemas)} schemas={schemas} />
        </Fragment>
      ))}
    </div>
  );
}

function Fields({ fields, schemas }: { fields: Property[]; schemas: Schemas }): ReactNode {
  if (fields.length === 0) return null;
  return (
    <ul className={styles.fields}>
      {fields.map((field) => (
        <Field key={field.name} field={field} schemas={schemas} />
      ))}
    </ul>
  );
}

/** Nested fields are rendered on request, because schemas can contain themselves. */
function Field({ field, schemas }: { field: Property; schemas: Schemas }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const nested = propertiesOf(field.schema, schemas);
  return (
    <li>
      <code>
        <strong>{field.name}</strong> <span className="muted">{typeOf(field.schema, schemas)}</span>
      </code>{" "}
      {field.required && <Tag>required</Tag>}
      <p>
        <Message text={field.description} />
      </p>
      {nested.length > 0 && (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>Fields of {field.name}</summary>
          {isOpen && <Fields fields={nested} schemas={schemas} />}
        </details>
      )}
    </li>
  );
}
