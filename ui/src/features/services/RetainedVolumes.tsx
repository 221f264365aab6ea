import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Command } from "@/components/Code";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { LongTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { number, shellWord } from "@/text/format";

/** The number of retained volumes that the API returns. */
const VOLUMES_MAX = 1_000;

interface Props {
  volumes: Schema<"RetainedVolume">[];
  /** Adds a link to each volume's instance. */
  showsInstance?: boolean;
}

export function RetainedVolumes({ volumes, showsInstance = false }: Props): ReactNode {
  if (volumes.length === 0) return null;
  const limit = volumes.length >= VOLUMES_MAX ? ` The latest ${number(VOLUMES_MAX)} are shown.` : "";
  return (
    <Section
      title="Retained volumes"
      description={`These PersistentVolumeClaims were kept when their instance was deleted. No other instance uses them. To delete a claim and its data, run its command against its cluster; the next cluster scan removes it from this list.${limit}`}
    >
      <LongTable
        label="Retained volumes"
        rows={volumes}
        rowKey={({ cluster, namespace, claim }) => `${cluster}/${namespace}/${claim}`}
        columns={[
          { header: "Claim", secondary: true, cell: ({ claim }) => <code className="prose">{claim}</code> },
          showsInstance && {
            header: "Instance",
            secondary: true,
            cell: ({ instance_id, service_type }) => (
              <Link href={`/instances/${instance_id}`}>
                {service_type} …{instance_id.slice(-8)}
              </Link>
            ),
          },
          { header: "Cluster", cell: ({ cluster }) => cluster },
          { header: "Storage", secondary: true, cell: ({ storage }) => storage ?? <None /> },
          { header: "Retained", secondary: true, cell: ({ retained_at }) => <Time at={retained_at} /> },
          {
            header: "Delete command",
            cell: ({ namespace, claim }) => (
              <Command
                text={`kubectl delete pvc ${shellWord(claim)} --namespace ${shellWord(namespace)}`}
                label={`Copy the command that deletes ${claim}`}
              />
            ),
          },
        ]}
      />
    </Section>
  );
}
