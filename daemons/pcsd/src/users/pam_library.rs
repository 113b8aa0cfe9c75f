//! Minimal libpam bindings for checking a password.
//!
//! The library is loaded at run time, so the build needs no PAM headers and pcsd also runs on hosts
//! without PAM.

use std::ffi::{CStr, CString, c_char, c_int, c_void};

use libloading::{Library, Symbol};
use nix::libc;

const SUCCESS: c_int = 0;
const BUFFER_ERROR: c_int = 5;
const CONVERSATION_ERROR: c_int = 19;
const PROMPT_ECHO_OFF: c_int = 1;
const PROMPT_ECHO_ON: c_int = 2;
/// The PAM flag that rejects accounts without a password.
const DISALLOW_NULL_AUTHTOK: c_int = 1;
/// The item that holds the address of the client (`PAM_RHOST`).
const REMOTE_HOST: c_int = 4;
/// The maximum number of messages in one conversation call (`PAM_MAX_NUM_MSG`).
const MESSAGES_MAX: c_int = 32;

#[repr(C)]
struct Message {
    style: c_int,
    text: *const c_char,
}

#[repr(C)]
struct Response {
    text: *mut c_char,
    unused: c_int,
}

type Callback = extern "C" fn(c_int, *mut *const Message, *mut *mut Response, *mut c_void) -> c_int;

#[repr(C)]
struct Conversation {
    callback: Callback,
    data: *mut c_void,
}

type Start = unsafe extern "C" fn(
    *const c_char,
    *const c_char,
    *const Conversation,
    *mut *mut c_void,
) -> c_int;
type Step = unsafe extern "C" fn(*mut c_void, c_int) -> c_int;
type SetItem = unsafe extern "C" fn(*mut c_void, c_int, *const c_void) -> c_int;
type Describe = unsafe extern "C" fn(*mut c_void, c_int) -> *const c_char;

/// The functions `pam_start`, `pam_set_item`, `pam_authenticate`, `pam_acct_mgmt`, `pam_end` and
/// `pam_strerror`, in that order.
type Calls<'library> = (
    Symbol<'library, Start>,
    Symbol<'library, SetItem>,
    Symbol<'library, Step>,
    Symbol<'library, Step>,
    Symbol<'library, Step>,
    Symbol<'library, Describe>,
);

/// The reason why a PAM check failed.
#[derive(Debug)]
pub(super) enum Refusal {
    /// libpam cannot be loaded or lacks a required symbol.
    NoLibrary(String),
    /// PAM rejected the login with this message.
    Refused(String),
}

/// Authenticates a user by password and checks that the account is valid. `address` is the address
/// of a remote client, which modules such as `pam_access` evaluate.
pub(super) fn check(
    service: &CStr,
    user: &CStr,
    password: &CString,
    address: Option<&CStr>,
) -> Result<(), Refusal> {
    let missing = |error: libloading::Error| Refusal::NoLibrary(error.to_string());
    // SAFETY: loading libpam runs its initialisers; it is the system's own library, trusted as
    // much as libc, and it stays loaded until this function returns.
    let library = unsafe { Library::new("libpam.so.0") }.map_err(missing)?;
    // SAFETY: the types are those of <security/pam_appl.h>, unchanged since Linux-PAM 0.x; the
    // symbols are not used after `library` is dropped.
    let (start, set_item, authenticate, account, end, describe): Calls<'_> = unsafe {
        (
            library.get(b"pam_start\0").map_err(missing)?,
            library.get(b"pam_set_item\0").map_err(missing)?,
            library.get(b"pam_authenticate\0").map_err(missing)?,
            library.get(b"pam_acct_mgmt\0").map_err(missing)?,
            library.get(b"pam_end\0").map_err(missing)?,
            library.get(b"pam_strerror\0").map_err(missing)?,
        )
    };
    let conversation =
        Conversation { callback: converse, data: std::ptr::from_ref(password).cast_mut().cast() };
    let mut handle = std::ptr::null_mut();
    // SAFETY: both strings and the conversation live until `pam_end` below; `handle` is written.
    let mut code =
        unsafe { start(service.as_ptr(), user.as_ptr(), &raw const conversation, &raw mut handle) };
    if code != SUCCESS {
        return Err(Refusal::Refused(format!("pam_start failed with {code}")));
    }
    if let Some(address) = address {
        // SAFETY: `handle` came from a successful `pam_start`. This item is a C string, and PAM
        // copies it.
        code = unsafe { set_item(handle, REMOTE_HOST, address.as_ptr().cast()) };
    }
    if code == SUCCESS {
        // SAFETY: `handle` came from a successful `pam_start`.
        code = unsafe { authenticate(handle, DISALLOW_NULL_AUTHTOK) };
    }
    if code == SUCCESS {
        // SAFETY: `handle` came from a successful `pam_start`.
        code = unsafe { account(handle, DISALLOW_NULL_AUTHTOK) };
    }
    let result = if code == SUCCESS {
        Ok(())
    } else {
        // SAFETY: `handle` came from a successful `pam_start`. The returned text is static or lives
        // as long as the handle.
        let text = unsafe { describe(handle, code) };
        Err(Refusal::Refused(if text.is_null() {
            format!("PAM error {code}")
        } else {
            // SAFETY: `text` is not null, and `pam_strerror` returns a valid C string.
            unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned()
        }))
    };
    // SAFETY: `handle` is live and not used again.
    unsafe { end(handle, code) };
    result
}

/// Implements the PAM conversation. Responds to hidden prompts with the password, fails on echoed
/// prompts, and ignores other messages.
extern "C" fn converse(
    count: c_int,
    messages: *mut *const Message,
    responses: *mut *mut Response,
    data: *mut c_void,
) -> c_int {
    let Ok(length) = usize::try_from(count) else { return CONVERSATION_ERROR };
    if count == 0 || count > MESSAGES_MAX || messages.is_null() || responses.is_null() {
        return CONVERSATION_ERROR;
    }
    // SAFETY: calloc has no preconditions; PAM frees the block with free().
    let block = unsafe { libc::calloc(length, size_of::<Response>()) }.cast::<Response>();
    if block.is_null() {
        return BUFFER_ERROR;
    }
    for index in 0..length {
        // SAFETY: PAM passes `count` valid pointers to messages (Linux-PAM's layout: an array
        // of pointers).
        let style = unsafe { (**messages.add(index)).style };
        if style == PROMPT_ECHO_OFF {
            // SAFETY: `data` is the CString that `check` holds during the whole conversation;
            // strdup copies it into memory that PAM frees; `index` is inside the block.
            unsafe {
                let password = &*data.cast::<CString>();
                (*block.add(index)).text = libc::strdup(password.as_ptr());
            }
        } else if style == PROMPT_ECHO_ON {
            // Other prompts, such as for a second factor, are not supported.
            // SAFETY: the block came from `calloc`, and each text in it is null or came from
            // `strdup`.
            unsafe {
                for done in 0..index {
                    libc::free((*block.add(done)).text.cast());
                }
                libc::free(block.cast());
            }
            return CONVERSATION_ERROR;
        }
    }
    // SAFETY: `responses` was checked to be non-null above. PAM takes ownership of the block.
    unsafe { *responses = block };
    SUCCESS
}
