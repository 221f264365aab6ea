//! The further programs that a workspace can pin, and where their vendors publish them.

use std::collections::BTreeMap;

use crate::actions::Action;
use crate::notices::{MISSING_PROGRAM, Notice};

/// Exact versions by name.
pub type Programs = BTreeMap<String, String>;

/// In the three locations, `{version}` and `{arch}` are replaced.
pub struct Known {
    pub name: &'static str,
    /// What an import and a remedy propose.
    pub version: &'static str,
    pub directory_url: &'static str,
    /// A zip file, a gzipped tar file, or the program itself.
    pub archive: &'static str,
    pub checksums: &'static str,
}

pub const KNOWN: [Known; 8] = [
    Known {
        name: "helm",
        version: "3.19.0",
        directory_url: "https://get.helm.sh",
        archive: "helm-v{version}-linux-{arch}.tar.gz",
        checksums: "helm-v{version}-linux-{arch}.tar.gz.sha256sum",
    },
    Known {
        name: "kubectl",
        version: "1.34.3",
        directory_url: "https://dl.k8s.io/release/v{version}/bin/linux/{arch}",
        archive: "kubectl",
        checksums: "kubectl.sha256",
    },
    Known {
        name: "kustomize",
        version: "5.7.1",
        directory_url: "https://github.com/kubernetes-sigs/kustomize/releases/download/kustomize%2Fv{version}",
        archive: "kustomize_v{version}_linux_{arch}.tar.gz",
        checksums: "checksums.txt",
    },
    Known {
        name: "packer",
        version: "1.14.2",
        directory_url: "https://releases.hashicorp.com/packer/{version}",
        archive: "packer_{version}_linux_{arch}.zip",
        checksums: "packer_{version}_SHA256SUMS",
    },
    Known {
        name: "sops",
        version: "3.10.2",
        directory_url: "https://github.com/getsops/sops/releases/download/v{version}",
        archive: "sops-v{version}.linux.{arch}",
        checksums: "sops-v{version}.checksums.txt",
    },
    Known {
        name: "terraform-docs",
        version: "0.20.0",
        directory_url: "https://github.com/terraform-docs/terraform-docs/releases/download/v{version}",
        archive: "terraform-docs-v{version}-linux-{arch}.tar.gz",
        checksums: "terraform-docs-v{version}.sha256sum",
    },
    Known {
        name: "tflint",
        version: "0.62.1",
        directory_url: "https://github.com/terraform-linters/tflint/releases/download/v{version}",
        archive: "tflint_linux_{arch}.zip",
        checksums: "checksums.txt",
    },
    Known {
        name: "vault",
        version: "1.20.4",
        directory_url: "https://releases.hashicorp.com/vault/{version}",
        archive: "vault_{version}_linux_{arch}.zip",
        checksums: "vault_{version}_SHA256SUMS",
    },
];

/// How shells, Go programs and Terraform's `external` provider report a missing program: the text before and after its name.
const MESSAGES: [(&str, &str); 7] = [
    (": ", ": not found"),
    (": ", ": command not found"),
    ("exec: \"", "\": executable file not found"),
    ("exec: executable ", " not found"),
    ("env: '", "': No such file or directory"),
    ("env: ‘", "’: No such file or directory"),
    ("make: ", ": No such file or directory"),
];

pub fn find(name: &str) -> Option<&'static Known> {
    KNOWN.iter().find(|known| known.name == name)
}

/// The error is the reason.
pub fn check(programs: &Programs) -> Result<(), String> {
    for (name, version) in programs {
        let Some(known) = find(name) else {
            let names = KNOWN.map(|known| known.name).join(", ");
            return Err(format!("{name} is not one of {names}; other programs need an executor image"));
        };
        if !semver::Version::parse(version).is_ok_and(|version| version.build.is_empty()) {
            return Err(format!("{name} needs an exact version, such as {}", known.version));
        }
    }
    Ok(())
}

/// The action that pins these programs in addition to `pinned`.
pub fn pin<'a>(pinned: &'a Programs, added: impl IntoIterator<Item = &'a Known>) -> Action {
    let pinned = pinned.iter().map(|(name, version)| (name.as_str(), version.as_str()));
    let all = BTreeMap::from_iter(added.into_iter().map(|known| (known.name, known.version)).chain(pinned));
    let values = all.iter().map(|(name, version)| format!("{name}={version}")).collect();
    Action::ChangeSetting { option: "program".into(), values }
}

/// The error for a program that the output reports as missing.
pub fn explain_missing(output: &str, pinned: &Programs) -> Option<Notice> {
    let name = missing(output)?;
    let notice = Notice::error(MISSING_PROGRAM, format!("The executor does not have the program {name}"));
    Some(match find(&name) {
        Some(known) => notice.resolved_by("An admin can add it to the workspace.", pin(pinned, [known])),
        None => notice.resolved_by(
            "Add it to an executor image, and select that image's profile.",
            Action::setting("profile", "EXECUTOR_PROFILE"),
        ),
    })
}

fn missing(output: &str) -> Option<String> {
    // Terraform wraps long lines.
    let text = Vec::from_iter(output.split_whitespace().filter(|word| *word != "│")).join(" ");
    let is_name = |name: &str| {
        name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.len() <= 40
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
    };
    MESSAGES.iter().find_map(|(before, after)| {
        text.match_indices(after).find_map(|(end, _)| {
            let (start, name) = text[..end].rsplit_once(before)?;
            // A shell puts a line number first, unlike an API that cannot find an object.
            let is_of_shell =
                *before != ": " || start.ends_with(|c: char| c.is_ascii_digit()) || start.ends_with(" exec");
            (is_name(name) && is_of_shell).then(|| name.to_owned())
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_program_is_recognized_but_no_missing_object_or_script() {
        for (output, expected) in [
            ("/bin/sh: 1: tflint: not found\n", Some("tflint")),
            (".: 1: exec: sops: not found\n", Some("sops")),
            ("./run.sh: line 12: az: command not found", Some("az")),
            ("│ Error: exec: \"gcloud\": executable file\n│ not found in $PATH", Some("gcloud")),
            ("getting credentials: exec: executable kubelogin not found", Some("kubelogin")),
            ("/usr/bin/env: 'node': No such file or directory", Some("node")),
            ("make: go: No such file or directory", Some("go")),
            ("Error: reading bucket: assets: not found", None),
            ("/bin/sh: 1: ./check: not found", None),
        ] {
            assert_eq!(missing(output).as_deref(), expected, "{output}");
        }
    }

    #[test]
    fn a_remedy_keeps_the_pinned_programs() {
        let pinned = Programs::from([("sops".into(), "3.9.0".into())]);
        let values = vec!["sops=3.9.0".to_owned(), "tflint=0.62.1".to_owned()];
        assert_eq!(pin(&pinned, find("tflint")), Action::ChangeSetting { option: "program".into(), values });
        assert_eq!(check(&pinned), Ok(()));
        for (name, version) in [("sops", "latest"), ("sops", "3.9.0/../x"), ("../sh", "1.0.0")] {
            assert!(check(&Programs::from([(name.into(), version.into())])).is_err(), "{name} {version}");
        }
    }
}
