//! States and their locks.

use super::Row;
use super::Scripts::{Bytes, Get, Nothing};

/// Every command.
pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "state versions W --limit 1",
            "GET /workspaces/W/state-versions?limit=1",
            Get("GET /workspaces/W/state-versions"),
            "ID SERIAL RESOURCES SIZE CREATED RUN TERRAFORM\nV 4 current 12 2.0 KiB - R 1.11.4",
        ),
        (
            "state show V",
            "GET /state-versions/V",
            Get("GET /state-versions/V"),
            "version V\nworkspace W\nserial 4\nlineage l\nsize 2.0 KiB\nresources 12\nsha256 ab\nterraform 1.11.4\n\
             written by run R\ncurrent yes\ncreated -",
        ),
        (
            "resource show W aws_vpc.main",
            "GET /state-versions/V/resource?address=aws_vpc.main",
            Get("GET /state-versions/V/resource"),
            "resource aws_vpc.main\ndepends on a.b\nATTRIBUTE VALUE\nsize 9007199254740993\ntoken (sensitive)",
        ),
        (
            "resource history W aws_vpc.main --version V",
            "GET /state-versions/V/resource-history?address=aws_vpc.main",
            Get("GET /state-versions/V/resource-history"),
            "SERIAL CHANGE BY RUN WHEN\n4 moved from aws_vpc.old to aws_vpc.main (the apply failed or was cancelled) Ada - …",
        ),
        ("state pull W", "GET /state-versions/V/download", Bytes, "{\"serial\":4}"),
        (
            "state diff V",
            "GET /state-versions/V/diff",
            Get("GET /state-versions/V/diff"),
            "+ a.new\n- a.old\n~ output.url",
        ),
        (
            "output W",
            "GET /workspaces/W/outputs",
            Get("GET /workspaces/W/outputs"),
            "NAME TYPE VALUE\nurl string https://x\nkey string (sensitive)",
        ),
        (
            "resource list -s main -s vpc --type aws_vpc",
            "GET /resources?q=main+vpc&type=aws_vpc",
            Get("GET /resources"),
            "WORKSPACE ADDRESS ID\nweb aws_vpc.main vpc-1",
        ),
        (
            "state rollback V --yes",
            "POST /state-versions/V/rollback",
            Get("POST /state-versions/V/rollback"),
            "Rolled back. The new state version is V (serial 4).",
        ),
        (
            "state quarantine list W",
            "GET /workspaces/W/quarantined-states",
            Get("GET /workspaces/W/quarantined-states"),
            "ID SERIAL SIZE WHEN RUN REASON DECISION\nQ 5 10 B - R lock_lost none",
        ),
        ("state pull-deleted W", "GET /deleted-workspaces/W/state", Bytes, "{\"serial\":4}"),
        ("state quarantine pull Q", "GET /quarantined-states/Q/download", Bytes, "{\"serial\":5}"),
        (
            "state quarantine promote Q",
            "POST /quarantined-states/Q/promote",
            Get("POST /quarantined-states/Q/promote"),
            "The quarantined state is now the current state.",
        ),
        (
            "state quarantine discard Q --yes",
            "POST /quarantined-states/Q/discard",
            Get("POST /quarantined-states/Q/discard"),
            "Discarded the quarantined state.",
        ),
        (
            "state accept-next-lineage W --yes",
            "POST /workspaces/W/accept-next-lineage",
            Nothing,
            "The next state upload may change the lineage.",
        ),
        (
            "state show-lock W",
            "GET /workspaces/W/state-lock",
            Get("GET /workspaces/W/state-lock"),
            "locked -\nby ada@laptop\noperation OperationTypeApply\nrun SERVER/runs/R\nlock id l1",
        ),
        ("state force-unlock W --yes", "DELETE /workspaces/W/state-lock", Nothing, "Released the lock."),
    ]
}
