//! A safe interface to the events of libyaml.
//!
//! The parser of Helm and Kubernetes is a port of libyaml. One that follows YAML 1.2 refuses some manifests that they
//! accept and reads others differently, so that a policy would not see what is deployed.

use std::ffi::CStr;
use std::mem::MaybeUninit;

use libyaml_rs as sys;

use super::YamlError;

pub(super) struct Event {
    pub(super) kind: Kind,
    pub(super) line: usize,
    pub(super) anchor: Option<String>,
    pub(super) tag: Option<String>,
}

pub(super) enum Kind {
    /// Refers to the event's anchor.
    Alias,
    Scalar {
        text: String,
        is_plain: bool,
    },
    List,
    Map,
    /// The end of a list, a mapping or the text.
    End,
    /// The start of the text, or the start or end of a document.
    Boundary,
}

pub(super) struct Events<'text> {
    /// Points to itself, so it stays on the heap and is used only through this pointer.
    parser: *mut sys::yaml_parser_t,
    text: &'text str,
}

impl<'text> Events<'text> {
    pub(super) fn new(text: &'text str) -> Self {
        let parser = Box::into_raw(Box::<sys::yaml_parser_t>::new_uninit()).cast();
        // SAFETY: the parser is initialized before any other use, and the text outlives it.
        unsafe {
            assert!(sys::yaml_parser_initialize(parser).ok, "this fails only without memory");
            sys::yaml_parser_set_input_string(parser, text.as_ptr(), text.len() as u64);
        }
        Self { parser, text }
    }

    pub(super) fn next(&mut self) -> Result<Event, YamlError> {
        let mut event = MaybeUninit::uninit();
        // SAFETY: the parser is initialized. Success initializes the event, which is copied and then freed once.
        unsafe {
            if !sys::yaml_parser_parse(self.parser, event.as_mut_ptr()).ok {
                let parser = &*self.parser;
                let problem = YamlError::new(format!(
                    "invalid YAML: {}",
                    string(parser.problem.cast()).unwrap_or_default()
                ));
                // An invalid character has an offset instead of a mark.
                return Err(problem.at(if parser.error == sys::YAML_READER_ERROR {
                    1 + self
                        .text
                        .bytes()
                        .take(parser.problem_offset as usize)
                        .filter(|byte| *byte == b'\n')
                        .count()
                } else {
                    line(parser.problem_mark)
                }));
            }
            let copied = copy(event.assume_init_ref());
            sys::yaml_event_delete(event.as_mut_ptr());
            Ok(copied)
        }
    }
}

impl Drop for Events<'_> {
    fn drop(&mut self) {
        // SAFETY: `new` allocated and initialized the parser, and nothing uses it afterwards.
        unsafe {
            sys::yaml_parser_delete(self.parser);
            drop(Box::from_raw(self.parser.cast::<MaybeUninit<sys::yaml_parser_t>>()));
        }
    }
}

/// # Safety
///
/// The event must come from the parser and not have been freed.
unsafe fn copy(event: &sys::yaml_event_t) -> Event {
    let (data, null) = (&event.data, std::ptr::null_mut());
    // SAFETY: the event's type selects the member of the union, and the event owns the strings in it.
    unsafe {
        let (kind, anchor, tag) = match event.type_ {
            sys::YAML_ALIAS_EVENT => (Kind::Alias, data.alias.anchor, null),
            sys::YAML_SCALAR_EVENT => {
                let bytes = std::slice::from_raw_parts(data.scalar.value, data.scalar.length as usize);
                let is_plain = data.scalar.style == sys::YAML_PLAIN_SCALAR_STYLE;
                let text = String::from_utf8_lossy(bytes).into_owned();
                (Kind::Scalar { text, is_plain }, data.scalar.anchor, data.scalar.tag)
            }
            sys::YAML_SEQUENCE_START_EVENT => {
                (Kind::List, data.sequence_start.anchor, data.sequence_start.tag)
            }
            sys::YAML_MAPPING_START_EVENT => (Kind::Map, data.mapping_start.anchor, data.mapping_start.tag),
            sys::YAML_STREAM_START_EVENT | sys::YAML_DOCUMENT_START_EVENT | sys::YAML_DOCUMENT_END_EVENT => {
                (Kind::Boundary, null, null)
            }
            _ => (Kind::End, null, null),
        };
        Event { kind, line: line(event.start_mark), anchor: string(anchor), tag: string(tag) }
    }
}

/// # Safety
///
/// The pointer must be null or point to a NUL-terminated string.
unsafe fn string(pointer: *const u8) -> Option<String> {
    // SAFETY: guaranteed by the caller.
    (!pointer.is_null()).then(|| unsafe { CStr::from_ptr(pointer.cast()) }.to_string_lossy().into_owned())
}

fn line(mark: sys::yaml_mark_t) -> usize {
    mark.line as usize + 1
}
