//! What can be read in a module without evaluating it: its rules, what it calls, where it looks in the input.

use std::collections::BTreeMap;

use regorus::unstable::{Expr, Literal, Module as Parsed, Query, Rule, RuleHead};

/// One file.
#[derive(Debug, Default)]
pub(crate) struct Module {
    /// Without `data`.
    pub(crate) package: String,
    /// What imports are called here.
    pub(crate) imports: BTreeMap<String, String>,
    pub(crate) rules: Vec<Declared>,
    pub(crate) calls: Vec<Call>,
    /// Paths below `input`. A part that is not a fixed name is `None`.
    pub(crate) input_paths: Vec<Vec<Option<String>>>,
    /// Where in the text the collections of `some … in …` begin and end, in bytes.
    pub(crate) collections: Vec<(u32, u32)>,
}

/// A rule's head.
#[derive(Debug)]
pub(crate) struct Declared {
    pub(crate) name: String,
    pub(crate) shape: Shape,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    /// It gives one value, or a set.
    Value,
    /// It gives an object: `name[key] if …` in v1.
    Object,
    Function,
}

/// A function that is called by this name.
#[derive(Debug)]
pub(crate) struct Call {
    pub(crate) name: String,
    /// `file:line`.
    pub(crate) place: String,
}

pub(crate) fn read(parsed: &Parsed) -> Module {
    let mut module =
        Module { package: dotted(&parsed.package.refr).unwrap_or_default(), ..Module::default() };
    for import in &parsed.imports {
        let Some(path) = dotted(&import.refr) else { continue };
        let last = path.rsplit('.').next().unwrap_or(&path).to_owned();
        let name = import.r#as.as_ref().map_or(last, |name| name.text().to_owned());
        module.imports.insert(name, path);
    }
    for rule in &parsed.policy {
        module.rule(rule);
    }
    module
}

/// `a.b["c"]` as `a.b.c`, if all of it is fixed.
fn dotted(expr: &Expr) -> Option<String> {
    let parts: Option<Vec<String>> = parts(expr)?.into_iter().collect();
    Some(parts?.join("."))
}

/// The parts of a reference; `None` if it does not begin with a name.
fn parts(expr: &Expr) -> Option<Vec<Option<String>>> {
    match expr {
        Expr::Var { span, .. } => Some(vec![Some(span.text().to_owned())]),
        Expr::RefDot { refr, field, .. } => {
            let mut parts = parts(refr)?;
            parts.push(Some(field.0.text().to_owned()));
            Some(parts)
        }
        Expr::RefBrack { refr, index, .. } => {
            let mut parts = parts(refr)?;
            parts.push(match index.as_ref() {
                Expr::String { value, .. } | Expr::RawString { value, .. } => {
                    value.as_string().ok().map(|text| text.to_string())
                }
                _ => None,
            });
            Some(parts)
        }
        _ => None,
    }
}

impl Module {
    fn rule(&mut self, rule: &Rule) {
        match rule {
            Rule::Spec { head, bodies, .. } => {
                self.head(head);
                for body in bodies {
                    if let Some(assign) = &body.assign {
                        self.expr(&assign.value);
                    }
                    self.query(&body.query);
                }
            }
            Rule::Default { refr, args, value, .. } => {
                let shape = if args.is_empty() { Shape::Value } else { Shape::Function };
                self.declare(refr, shape);
                self.expr(value);
            }
        }
    }

    fn head(&mut self, head: &RuleHead) {
        match head {
            RuleHead::Compr { refr, assign, .. } => {
                let is_plain = matches!(refr.as_ref(), Expr::Var { .. });
                self.declare(refr, if is_plain { Shape::Value } else { Shape::Object });
                if let Some(assign) = assign {
                    self.expr(&assign.value);
                }
                self.expr(refr);
            }
            RuleHead::Set { refr, key, .. } => {
                self.declare(refr, Shape::Value);
                if let Some(key) = key {
                    self.expr(key);
                }
            }
            RuleHead::Func { refr, args, assign, .. } => {
                self.declare(refr, Shape::Function);
                for arg in args {
                    self.expr(arg);
                }
                if let Some(assign) = assign {
                    self.expr(&assign.value);
                }
            }
        }
    }

    fn declare(&mut self, refr: &Expr, shape: Shape) {
        let Some(parts) = parts(refr) else { return };
        // A function may have dots in its name; of other rules the first part is what can be asked for.
        let count = if shape == Shape::Function { parts.len() } else { 1 };
        let name: Vec<String> = parts.into_iter().take(count).flatten().collect();
        self.rules.push(Declared { name: name.join("."), shape });
    }

    fn query(&mut self, query: &Query) {
        for statement in &query.stmts {
            match &statement.literal {
                Literal::SomeVars { .. } => {}
                Literal::SomeIn { key, value, collection, .. } => {
                    self.collections.push((collection.span().start, collection.span().end));
                    key.iter().chain([value, collection]).for_each(|expr| self.expr(expr));
                }
                Literal::Expr { expr, .. } | Literal::NotExpr { expr, .. } => self.expr(expr),
                Literal::Every { domain, query, .. } => {
                    self.expr(domain);
                    self.query(query);
                }
            }
            for replaced in &statement.with_mods {
                self.expr(&replaced.r#as);
            }
        }
    }

    fn expr(&mut self, expr: &Expr) {
        match expr {
            Expr::String { .. }
            | Expr::RawString { .. }
            | Expr::Number { .. }
            | Expr::Bool { .. }
            | Expr::Null { .. }
            | Expr::Var { .. } => {}
            Expr::Array { items, .. } | Expr::Set { items, .. } => {
                items.iter().for_each(|item| self.expr(item));
            }
            Expr::Object { fields, .. } => {
                for (_, key, value) in fields {
                    self.expr(key);
                    self.expr(value);
                }
            }
            Expr::ArrayCompr { term, query, .. } | Expr::SetCompr { term, query, .. } => {
                self.expr(term);
                self.query(query);
            }
            Expr::ObjectCompr { key, value, query, .. } => {
                self.expr(key);
                self.expr(value);
                self.query(query);
            }
            Expr::Call { fcn, params, .. } => {
                let span = fcn.span();
                let name = dotted(fcn).unwrap_or_else(|| fcn.span().text().to_owned());
                let place = format!("{}:{}", span.source.get_path(), span.line);
                self.calls.push(Call { name, place });
                params.iter().for_each(|param| self.expr(param));
            }
            Expr::UnaryExpr { expr, .. } => self.expr(expr),
            Expr::RefDot { refr, .. } => {
                self.input_path(expr);
                self.inside(refr);
            }
            Expr::RefBrack { refr, index, .. } => {
                self.input_path(expr);
                self.inside(refr);
                self.expr(index);
            }
            Expr::BinExpr { lhs, rhs, .. }
            | Expr::BoolExpr { lhs, rhs, .. }
            | Expr::ArithExpr { lhs, rhs, .. }
            | Expr::AssignExpr { lhs, rhs, .. } => {
                self.expr(lhs);
                self.expr(rhs);
            }
            Expr::Membership { key, value, collection, .. } => {
                key.iter().chain([value, collection]).for_each(|expr| self.expr(expr));
            }
        }
    }

    /// The beginning of a longer reference: only what is in its brackets is new.
    fn inside(&mut self, refr: &Expr) {
        match refr {
            Expr::RefDot { refr, .. } => self.inside(refr),
            Expr::RefBrack { refr, index, .. } => {
                self.inside(refr);
                self.expr(index);
            }
            _ => self.expr(refr),
        }
    }

    fn input_path(&mut self, expr: &Expr) {
        let Some(mut parts) = parts(expr) else { return };
        if parts[0].as_deref() == Some("input") {
            parts.remove(0);
            self.input_paths.push(parts);
        }
    }
}
