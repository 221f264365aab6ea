//! Commands about variables.

use serde_json::{Value, json};

use super::{Get, Nothing, Row};

pub(super) fn imported() -> Value {
    json!({ "format": "env", "revision": "r1", "items": [
        { "line": 1, "key": "REGION", "category": "env", "status": "changed", "value": "eu", "previous": "us",
          "is_secret": false, "is_hcl": false },
        { "line": 2, "key": "TOKEN", "category": "env", "status": "new", "is_secret": true, "is_hcl": false },
    ] })
}

pub(super) fn file(id: impl ToString) -> Value {
    json!({ "id": id.to_string(), "path": "a.tfvars", "is_var_file": true, "can_edit": true, "size_bytes": 40, "sha256": null,
            "keys": ["region", "token"], "public_keys": ["region"], "updated_at": "2026-01-01T00:00:00Z" })
}

pub(super) fn rows() -> Vec<Row> {
    let merged = "KEY VALUE KIND SOURCE OVERRIDES\nregion eu workspace variable_set shared";
    vec![
        (
            "var list --limit 2",
            "GET /variables?limit=2",
            Get("GET /variables"),
            "KEY VALUE KIND DESCRIPTION\nregion eu hcl where",
        ),
        (
            "var set region us --no-hcl",
            r#"PATCH /variables/A {"is_hcl":false,"value":"us"}"#,
            Get("PATCH /variables/A"),
            "Updated the variable region, id A.",
        ),
        (
            "var import /dev/null -w W --format env --yes",
            r#"POST /workspaces/W/variables/import {"content":"","dry_run":false,"file_name":"null","format":"env","is_base64":true,"secret_keys":[]}"#,
            Get("POST /workspaces/W/variables/import"),
            "KEY STATUS KIND VALUE\nREGION changed env us -> eu\nTOKEN new env secret (secret)",
        ),
        (
            "workspace file list W",
            "GET /workspaces/W/files",
            Get("GET /workspaces/W/files"),
            "PATH SIZE CHANGED PUBLIC KEYS\na.tfvars 40 B…",
        ),
        (
            "workspace file set W /dev/null --as a.tfvars --public region",
            r#"PUT /workspaces/W/files {"content":"","path":"a.tfvars","public_keys":["region"]}"#,
            Get("PUT /workspaces/W/files"),
            "Stored a.tfvars for the next runs of W. Its values are redacted, except region.",
        ),
        (
            "workspace file delete W a.tfvars --yes",
            "DELETE /workspaces/W/files/A",
            Nothing,
            "Deleted a.tfvars. Later runs of W do not get it.",
        ),
        ("var delete region --yes", "DELETE /variables/A", Nothing, "Deleted the variable region."),
        (
            "var effective W",
            "GET /workspaces/W/variables/effective",
            Get("GET /workspaces/W/variables/effective"),
            merged,
        ),
        ("run variables R", "GET /runs/R/variables", Get("GET /runs/R/variables"), merged),
        (
            "variable-set list",
            "GET /variable-sets",
            Get("GET /variable-sets"),
            "ID NAME PRIORITY WORKSPACES DESCRIPTION\nS shared 5 all all",
        ),
        (
            "variable-set show S",
            "GET /variable-sets/S",
            Get("GET /variable-sets/S"),
            "variable set shared\nid S\npriority 5\nall workspaces true\nattached to web\ndescription all",
        ),
        (
            "variable-set create shared --all-workspaces true",
            r#"POST /variable-sets {"all_workspaces":true,"name":"shared"}"#,
            Get("POST /variable-sets"),
            "Created variable set shared, id S.",
        ),
        (
            "variable-set update shared --priority 6",
            r#"PATCH /variable-sets/S {"priority":6}"#,
            Get("PATCH /variable-sets/S"),
            "Updated variable set shared.",
        ),
        (
            "variable-set attach shared W",
            "PUT /variable-sets/S/workspaces/W",
            Nothing,
            "Attached shared to workspace W.",
        ),
        (
            "variable-set detach shared W",
            "DELETE /variable-sets/S/workspaces/W",
            Nothing,
            "Detached shared from workspace W.",
        ),
        (
            "variable-set delete S --yes",
            "DELETE /variable-sets/S",
            Nothing,
            "Deleted the variable set shared.",
        ),
    ]
}
