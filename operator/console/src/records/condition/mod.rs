//! The syntax of conditions on fields, such as `amount > 100 and customer.id == "x"`, and of a list of columns.

pub mod field;
mod input;

use field::Field;
use input::Input;

const NESTING_MAX: usize = 16;
const COLUMNS_MAX: usize = 12;

#[derive(Debug)]
pub enum Condition {
    Any(Vec<Condition>),
    All(Vec<Condition>),
    Not(Box<Condition>),
    Compare(Field, Operator, Literal),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    Equal,
    Unequal,
    Less,
    AtMost,
    Greater,
    AtLeast,
    Contains,
}

#[derive(Debug)]
pub enum Literal {
    Null,
    /// Its digits.
    Number(String),
    Text(String),
}

const OPERATORS: [(&str, Operator); 10] = [
    ("===", Operator::Equal),
    ("==", Operator::Equal),
    ("=", Operator::Equal),
    ("!=", Operator::Unequal),
    ("<>", Operator::Unequal),
    ("<=", Operator::AtMost),
    ("<", Operator::Less),
    (">=", Operator::AtLeast),
    (">", Operator::Greater),
    ("contains", Operator::Contains),
];

/// `None` for a blank text. An error says what was expected where.
pub fn parse(text: &str) -> Result<Option<Condition>, String> {
    let mut input = Input(text);
    let condition = (!input.is_done()).then(|| any(&mut input, 0)).transpose()?;
    if input.is_done() { Ok(condition) } else { Err(input.expected("“and”, “or” or the end")) }
}

/// Fields with commas between them.
pub fn columns(text: &str) -> Result<Vec<Field>, String> {
    let mut input = Input(text);
    let mut fields = Vec::new();
    while !input.is_done() {
        fields.push(Field::parse(&mut input)?);
        if !input.take(",") && !input.is_done() {
            return Err(input.expected("a comma"));
        }
    }
    if fields.len() > COLUMNS_MAX { Err(format!("there are more than {COLUMNS_MAX}")) } else { Ok(fields) }
}

fn any(input: &mut Input<'_>, depth: usize) -> Result<Condition, String> {
    let mut alternatives = Vec::new();
    while alternatives.is_empty() || input.take("or") || input.take("||") {
        let mut terms = Vec::new();
        while terms.is_empty() || input.take("and") || input.take("&&") {
            terms.push(term(input, depth)?);
        }
        alternatives.push(Condition::All(terms));
    }
    Ok(Condition::Any(alternatives))
}

fn term(input: &mut Input<'_>, depth: usize) -> Result<Condition, String> {
    if depth > NESTING_MAX {
        return Err(format!("it is nested more than {NESTING_MAX} levels deep"));
    }
    if input.take("not") || input.take("!") {
        return Ok(Condition::Not(Box::new(term(input, depth + 1)?)));
    }
    if input.take("(") {
        let inner = any(input, depth + 1)?;
        return if input.take(")") { Ok(inner) } else { Err(input.expected("“)”")) };
    }

    let field = Field::parse(input)?;
    let Some(&(_, operator)) = OPERATORS.iter().find(|(sign, _)| input.take(sign)) else {
        return Err(input.expected("==, !=, <, <=, >, >= or “contains”"));
    };

    match literal(input)? {
        Literal::Null if !matches!(operator, Operator::Equal | Operator::Unequal) => {
            Err("null can be compared only with == and !=".to_owned())
        }
        literal => Ok(Condition::Compare(field, operator, literal)),
    }
}

/// A bare word is refused, because it could be meant as a second field.
fn literal(input: &mut Input<'_>) -> Result<Literal, String> {
    if let Some(text) = input.quoted()? {
        return Ok(Literal::Text(text));
    }
    let before = *input;
    match input.take_while(|it| it.is_alphanumeric() || "+-.".contains(it)) {
        "null" => Ok(Literal::Null),
        word @ ("true" | "false") => Ok(Literal::Text(word.to_owned())),
        word if word.parse().is_ok_and(f64::is_finite) => Ok(Literal::Number(word.to_owned())),
        _ => Err(before.expected("a number, true, false, null, or text in quotes")),
    }
}
