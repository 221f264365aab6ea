//! The operators and templates of HCL.

use hcl_edit::expr::{
    BinaryOperator, Expression, ForExpr, FuncCall, ObjectKey, Traversal, TraversalOperator, UnaryOperator,
};
use hcl_edit::template::{Directive, Element, Template};

use super::Context;
use super::values::{Members, OPTIONS_MAX, UNKNOWN, Value};

pub(crate) fn evaluate(context: &mut dyn Context, expression: &Expression) -> Value {
    Evaluation { context, bindings: Vec::new() }.evaluate(expression)
}

pub(crate) fn evaluate_template(context: &mut dyn Context, template: &Template) -> Value {
    Evaluation { context, bindings: Vec::new() }.template(template.iter().collect())
}

struct Evaluation<'f, 'c> {
    context: &'c mut dyn Context,
    /// The variables of the enclosing `for` expressions.
    bindings: Vec<(&'f str, Value)>,
}

impl<'f> Evaluation<'f, '_> {
    fn evaluate(&mut self, expression: &'f Expression) -> Value {
        let progress = self.context.progress();
        if progress.steps_left == 0 || progress.depth_left == 0 {
            progress.is_exhausted = true;
            return Value::unknown();
        }
        progress.steps_left -= 1;
        progress.depth_left -= 1;
        let value = self.context.intercept(expression).unwrap_or_else(|| self.compute(expression));
        let progress = self.context.progress();
        progress.depth_left += 1;
        let is_too_long = value.options().iter().any(|one| one.as_text().len() > progress.text_bytes_max);
        if is_too_long || (value.options().len() > 1 && !progress.keeps_alternatives) {
            Value::unknown()
        } else {
            value
        }
    }

    fn compute(&mut self, expression: &'f Expression) -> Value {
        match expression {
            Expression::Null(_) => Value::Null,
            Expression::Bool(flag) => Value::Bool(*flag.value()),
            Expression::Number(number) => Value::text(number.value().to_string()),
            Expression::String(text) => Value::text(text.as_str()),
            Expression::Array(items) => Value::list(items.iter().map(|item| self.evaluate(item)).collect()),
            Expression::Object(object) => {
                let (mut members, mut is_open) = (Members::new(), false);
                for (key, member) in object.iter() {
                    let key = match key {
                        ObjectKey::Ident(name) => Value::text(name.as_str()),
                        ObjectKey::Expression(key) => self.evaluate(key),
                    };
                    let member = self.evaluate(member.expr());
                    is_open |= key.known().is_none();
                    members.extend(key.known().map(|key| (key.to_owned(), member)));
                }
                Value::map(members, is_open)
            }
            Expression::StringTemplate(template) => self.template(template.iter().collect()),
            Expression::HeredocTemplate(heredoc) => self.template(heredoc.template.iter().collect()),
            Expression::Parenthesis(inner) => self.evaluate(inner.inner()),
            Expression::Variable(name) => {
                match self.bindings.iter().rfind(|(bound, _)| *bound == name.as_str()) {
                    Some((_, value)) => value.clone(),
                    None => self.context.lookup(name.as_str(), None),
                }
            }
            Expression::Conditional(choice) => {
                let operands = [&choice.cond_expr, &choice.true_expr, &choice.false_expr];
                match operands.map(|operand| self.evaluate(operand)) {
                    [Value::Bool(true), value, _] | [Value::Bool(false), _, value] => value,
                    [_, one, other] => Value::either([one, other]),
                }
            }
            Expression::FuncCall(call) => self.call(call),
            Expression::Traversal(traversal) => self.traverse(traversal),
            Expression::UnaryOp(operation) => {
                match (operation.operator.value(), self.evaluate(&operation.expr)) {
                    (UnaryOperator::Not, Value::Bool(flag)) => Value::Bool(!flag),
                    _ => Value::unknown(),
                }
            }
            Expression::BinaryOp(operation) => {
                let [left, right] =
                    [&operation.lhs_expr, &operation.rhs_expr].map(|operand| self.evaluate(operand));
                self.context.progress().expect(&left, &right);
                self.context.progress().expect(&right, &left);
                compare(operation.operator.value(), &left, &right).map_or_else(Value::unknown, Value::Bool)
            }
            Expression::ForExpr(each) => self.repeat(each),
        }
    }

    fn call(&mut self, call: &'f FuncCall) -> Value {
        let (name, was_guarded) = (call.name.name.as_str(), self.context.progress().is_guarded);
        self.context.progress().is_guarded |= matches!(name, "try" | "can");
        let mut arguments = Vec::from_iter(call.args.iter().map(|one| self.evaluate(one)));
        self.context.progress().is_guarded = was_guarded;
        if call.args.expand_final() {
            let Some(Value::List(items)) = arguments.pop() else { return Value::unknown() };
            arguments.extend(items.iter().cloned());
        }
        if let ("lookup" | "contains", [collection, key, ..]) = (name, &arguments[..]) {
            self.context.progress().expect(key, collection);
        }
        self.context.call(name, &arguments)
    }

    fn template(&mut self, elements: Vec<&'f Element>) -> Value {
        let mut parts = Vec::new();
        for element in elements {
            parts.push(match element {
                Element::Literal(text) => Value::text(text.as_str()),
                Element::Interpolation(inner) => self.evaluate(&inner.expr),
                Element::Directive(directive) => {
                    let (head, bodies) = match directive.as_ref() {
                        Directive::If(choice) => {
                            let other = choice.else_expr.as_ref().map(|other| &other.template);
                            (&choice.if_expr.cond_expr, [Some(&choice.if_expr.template), other])
                        }
                        Directive::For(each) => {
                            (&each.for_expr.collection_expr, [Some(&each.for_expr.template), None])
                        }
                    };
                    let head = self.evaluate(head);
                    self.context.discard(&head);
                    for body in bodies.into_iter().flatten() {
                        let body = self.template(body.iter().collect());
                        self.context.discard(&body);
                    }
                    Value::unknown()
                }
            });
        }
        // `"${list}"` is the list.
        if parts.len() == 1 {
            return parts.remove(0);
        }
        Value::combine(&parts, |parts| {
            Value::text(String::from_iter(parts.iter().map(|part| part.as_text())))
        })
    }

    fn traverse(&mut self, traversal: &'f Traversal) -> Value {
        let root = traversal.expr.as_variable().map(|name| name.as_str());
        let root = root.filter(|root| self.bindings.iter().all(|(bound, _)| bound != root));
        let mut value = self.evaluate(&traversal.expr);
        for (at, operator) in traversal.operators.iter().enumerate() {
            let key = match operator.value() {
                TraversalOperator::GetAttr(name) => Value::text(name.as_str()),
                TraversalOperator::Index(key) => self.evaluate(key),
                TraversalOperator::LegacyIndex(position) => Value::text(position.value().to_string()),
                TraversalOperator::AttrSplat(_) | TraversalOperator::FullSplat(_) => return Value::unknown(),
            };
            self.context.progress().expect(&key, &value);
            value = match (root, key.known()) {
                (Some(root), Some(name)) if at == 0 => self.context.lookup(root, Some(name)),
                _ => value.index(&key),
            };
        }
        value
    }

    /// Only a list that is made from a list is known.
    fn repeat(&mut self, each: &'f ForExpr) -> Value {
        let (items, mut is_exact) = match self.evaluate(&each.intro.collection_expr) {
            Value::List(items) if items.len() <= OPTIONS_MAX => (items.to_vec(), each.key_expr.is_none()),
            other => (vec![other.index(&Value::text(UNKNOWN))], false),
        };
        let mut results = Vec::new();
        for item in items {
            self.bindings.push((each.intro.value_var.as_str(), item));
            let is_kept = each.cond.as_ref().map_or(Value::Bool(true), |test| self.evaluate(&test.expr));
            if let Some(key) = &each.key_expr {
                self.evaluate(key);
            }
            let result = self.evaluate(&each.value_expr);
            self.bindings.pop();
            is_exact &= matches!(is_kept, Value::Bool(_));
            results.extend(matches!(is_kept, Value::Bool(true)).then_some(result));
        }
        if is_exact { Value::list(results) } else { Value::unknown() }
    }
}

fn compare(operator: &BinaryOperator, left: &Value, right: &Value) -> Option<bool> {
    let is_equal = || match (left, right) {
        (Value::Text(_), Value::Text(_)) | (Value::Bool(_), Value::Bool(_)) => {
            Some(left.known()? == right.known()?)
        }
        (Value::Null, Value::Null) => Some(true),
        (Value::Null, other) | (other, Value::Null) => other.known().map(|_| false),
        _ => None,
    };
    match (operator, left, right) {
        (BinaryOperator::Eq, ..) => is_equal(),
        (BinaryOperator::NotEq, ..) => is_equal().map(|is_equal| !is_equal),
        (BinaryOperator::And, Value::Bool(one), Value::Bool(other)) => Some(*one && *other),
        (BinaryOperator::Or, Value::Bool(one), Value::Bool(other)) => Some(*one || *other),
        _ => None,
    }
}
