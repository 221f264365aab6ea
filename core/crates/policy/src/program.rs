//! A policy as packages that can be evaluated one by one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path};

use crate::annotations::{self, Annotation};
use crate::syntax::Module;
use crate::{Policy, Severity, SourceFile, rewriting};

/// The files of one policy.
pub(crate) struct Program<'p> {
    /// Unique among the programs of one evaluation.
    pub(crate) number: usize,
    pub(crate) policy: &'p Policy,
    pub(crate) modules: Vec<Module<'p>>,
    pub(crate) data: Vec<&'p SourceFile>,
    /// Whether it is moved below its own root in `data`. If not, it needs a process of its own.
    pub(crate) is_relocated: bool,
}

/// One package and what it depends on: the smallest thing that is evaluated, or fails, by itself.
pub(crate) struct Unit<'p> {
    pub(crate) program: &'p Program<'p>,
    pub(crate) package: &'p [String],
    /// Indexes of the package's modules and of all that they refer to.
    pub(crate) modules: BTreeSet<usize>,
    pub(crate) needs_data: bool,
    pub(crate) rules: Vec<Rule<'p>>,
}

/// A rule that yields findings.
pub(crate) struct Rule<'p> {
    pub(crate) name: &'p str,
    /// The highest severity of its definitions.
    pub(crate) severity: Severity,
    /// Module, token and severity of each definition; empty unless their severities differ.
    pub(crate) parts: Vec<(usize, usize, Severity)>,
}

impl<'p> Program<'p> {
    /// The policy without its unit tests.
    pub(crate) fn new(number: usize, policy: &'p Policy) -> Result<Self, String> {
        let mut program = Self::with_tests(policy)?;
        program.modules.retain(|module| !module.file.is_test());
        let is_relocated = program.data.is_empty() && program.modules.iter().all(rewriting::can_relocate);
        Ok(Self { number, is_relocated, ..program })
    }

    pub(crate) fn with_tests(policy: &'p Policy) -> Result<Self, String> {
        let is_inside = |part: Component<'_>| matches!(part, Component::Normal(_) | Component::CurDir);
        let is_valid = |path: &str| Path::new(path).components().all(is_inside) && !path.contains('\0');
        if let Some(file) = policy.files.iter().find(|file| file.is_data() && !is_valid(&file.path)) {
            return Err(format!("the path {:?} is outside the policy's directory", file.path));
        }
        let (data, rego): (Vec<_>, Vec<_>) = policy.files.iter().partition(|file| file.is_data());
        let modules = rego.into_iter().map(Module::read).collect();
        Ok(Self { number: 0, policy, modules, data, is_relocated: false })
    }

    /// One unit for each package, libraries included, and one for the data files: any broken file fails a unit.
    pub(crate) fn units(&'p self) -> Vec<Unit<'p>> {
        let packages: BTreeSet<&[String]> = self.modules.iter().map(|module| &module.package[..]).collect();
        let mut units: Vec<Unit<'p>> = packages.into_iter().map(|package| self.unit(package)).collect();
        if !self.data.is_empty() {
            let modules = BTreeSet::new();
            units.push(Unit { program: self, package: &[], modules, needs_data: true, rules: Vec::new() });
        }
        units
    }

    /// The only module of a stored policy, which has no libraries and no data files.
    pub(crate) fn stored(&self) -> Option<&Module<'p>> {
        match &self.modules[..] {
            [only] if only.file.path == "policy.rego" && self.data.is_empty() => Some(only),
            _ => None,
        }
    }

    fn unit(&'p self, package: &'p [String]) -> Unit<'p> {
        let all = || 0..self.modules.len();
        let own: Vec<usize> = all().filter(|at| self.modules[*at].package == package).collect();
        let (mut modules, mut queue) = (BTreeSet::from_iter(own.clone()), own.clone());
        while let Some(next) = queue.pop() {
            for at in all() {
                if !modules.contains(&at) && depends(&self.modules[next], &self.modules[at]) {
                    modules.insert(at);
                    queue.push(at);
                }
            }
        }
        let needs_data = modules.iter().any(|at| !self.modules[*at].data_paths.is_empty());
        let mut heads: BTreeMap<&str, Vec<(usize, usize)>> = BTreeMap::new();
        for (index, module) in own.into_iter().map(|index| (index, &self.modules[index])) {
            for at in module.heads().filter(|at| judges(module.text(*at)).is_some()) {
                heads.entry(module.text(at)).or_default().push((index, at));
            }
        }
        let rules = heads.into_iter().map(|(name, heads)| self.rule(package, name, &heads)).collect();
        Unit { program: self, package, modules, needs_data, rules }
    }

    fn rule(&self, package: &[String], name: &'p str, heads: &[(usize, usize)]) -> Rule<'p> {
        // A stored policy has the severity that its administrator chose.
        if self.stored().is_some() {
            return Rule { name, severity: self.policy.severity, parts: Vec::new() };
        }
        let annotated = |(module, at): &(usize, usize)| annotations::before(&self.modules[*module], *at);
        let is_shared = |annotation: &Annotation<'_>| annotation.scope == Some("document");
        let shared = heads.iter().flat_map(annotated).find(is_shared).map(|annotation| annotation.severity);
        let default = shared.or_else(|| self.package_severity(package)).unwrap_or(self.policy.severity);
        let part = |head: &(usize, usize)| {
            let own = annotated(head).into_iter().find(|annotation| !is_shared(annotation));
            (head.0, head.1, own.map_or(default, |annotation| annotation.severity))
        };
        let mut parts: Vec<_> = heads.iter().map(part).collect();
        let severity = parts.iter().map(|part| part.2).max_by_key(|one| one.rank()).unwrap_or(default);
        let is_set = |(module, at): &(usize, usize)| rewriting::defines_set(&self.modules[*module], *at);
        if parts.iter().all(|part| part.2 == severity) || !heads.iter().all(is_set) {
            parts.clear();
        }
        Rule { name, severity, parts }
    }

    /// The annotation of the package, or of its nearest parent that covers subpackages.
    fn package_severity(&self, package: &[String]) -> Option<Severity> {
        let parents =
            self.modules.iter().filter(|module| module.body > 0 && package.starts_with(&module.package));
        let applying = parents.flat_map(|module| {
            annotations::before(module, 0).into_iter().filter_map(move |annotation| {
                let is_inherited = annotation.scope == Some("subpackages");
                let nearness = (module.package.len(), !is_inherited);
                (is_inherited || module.package == package).then_some((nearness, annotation.severity))
            })
        });
        applying.max_by_key(|(nearness, _)| *nearness).map(|(_, severity)| severity)
    }
}

impl<'p> Unit<'p> {
    pub(crate) fn modules(&self) -> Vec<&'p Module<'p>> {
        self.modules.iter().map(|at| &self.program.modules[*at]).collect()
    }
}

/// Whether a rule of this name yields findings, and then whether it only warns: `deny`, `violation_of_x`, `warn`.
pub(crate) fn judges(name: &str) -> Option<bool> {
    let mut words = name.split('_');
    let only_warns = match words.next()? {
        "deny" | "violation" => false,
        "warn" => true,
        _ => return None,
    };
    words.all(|word| !word.is_empty()).then_some(only_warns)
}

/// Whether `module` may read anything that `other` defines.
fn depends(module: &Module<'_>, other: &Module<'_>) -> bool {
    let reaches = |path: &Vec<Option<String>>| {
        path.iter().zip(&other.package).all(|(part, name)| part.as_ref().is_none_or(|part| part == name))
    };
    // `rego.metadata.chain()` returns the annotations of parent packages.
    let inherits = || module.package.starts_with(&other.package) && module.mentions("chain");
    other.body > 0 && (module.package == other.package || module.data_paths.iter().any(reaches) || inherits())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_judge_by_their_names() {
        for (name, only_warns) in [
            ("deny", Some(false)),
            ("deny_public_buckets", Some(false)),
            ("violation", Some(false)),
            ("warn", Some(true)),
            ("warn_old", Some(true)),
            ("denying", None),
            ("deny_", None),
            ("allow", None),
            ("is_warn", None),
        ] {
            assert_eq!(judges(name), only_warns, "{name}");
        }
    }
}
