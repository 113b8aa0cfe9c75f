// Adds live updates and dialogs. Every link and form also works without this script.
'use strict';

const STALE_MS = 10000;
const RECONNECT_MS = 7000;
const TASK_POLL_MS = 300;
const $ = (selector, root = document) => root.querySelector(selector);
const mode = page => $('main', page)?.dataset.mode;
const announce = text => { if ($('#announcer')) $('#announcer').textContent = text; };
const problems = () => [...document.querySelectorAll('[data-announce]')].map(one => one.textContent);

// Requests a page. Returns null if the log-in has ended, after sending the browser to the log-in.
async function load(url, options) {
  const response = await fetch(url, options);
  if (response.status === 401 || new URL(response.url).pathname === '/login') {
    location.assign('/login?next=' + encodeURIComponent(location.pathname + location.search));
    return null;
  }
  return { response, page: new DOMParser().parseFromString(await response.text(), 'text/html') };
}

const reload = url =>
  load(url, { headers: { 'Systole-Refresh': '1' }, signal: AbortSignal.timeout(2 * STALE_MS) });

// Makes the children of `target` equal to those of `source`. Unchanged elements stay in place, so
// the focus, the scroll position, open details and typed text are kept.
function morph(target, source) {
  const byId = new Map([...target.children].filter(one => one.id).map(one => [one.id, one]));
  const wantedIds = new Set([...source.children].map(one => one.id));
  for (const [id, element] of byId) if (!wantedIds.has(id)) element.remove();
  let cursor = target.firstChild;
  for (const wanted of [...source.childNodes]) {
    const match = wanted.id ? byId.get(wanted.id) : cursor?.id ? null : cursor;
    if (match?.nodeName !== wanted.nodeName) {
      target.insertBefore(wanted, cursor);
      continue;
    }
    while (cursor && cursor !== match && !cursor.id) {
      const next = cursor.nextSibling;
      cursor.remove();
      cursor = next;
    }
    if (match === cursor) cursor = cursor.nextSibling;
    else target.insertBefore(match, cursor);
    if (!match.isEqualNode(wanted)) update(match, wanted);
  }
  while (cursor) {
    const next = cursor.nextSibling;
    cursor.remove();
    cursor = next;
  }
}

function update(node, wanted) {
  if (node.nodeType !== Node.ELEMENT_NODE) {
    node.nodeValue = wanted.nodeValue;
    return;
  }
  for (const name of node.getAttributeNames()) {
    if (name !== 'open' && !wanted.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) {
    if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  }
  morph(node, wanted);
}

// Live updates. Requests that arrive during a reload are merged into one more reload.
let stream = null;
let lastMessage = Date.now();
let lastUpdate = Date.now();
let lastConnect = Date.now();
let outdatedSince = null; // The start of the oldest reload that has not succeeded.
let isRefreshing = false;
let isOutdated = false;

async function refresh() {
  isOutdated = true;
  if (isRefreshing) return;
  isRefreshing = true;
  while (isOutdated && ['live', 'task'].includes(mode(document))) {
    isOutdated = false;
    outdatedSince ??= Date.now();
    const result = await reload(location.href).catch(() => null);
    if (!result || !$('#top', result.page)) break;
    const known = problems();
    for (const region of ['#top', '#main']) update($(region), $(region, result.page));
    document.title = result.page.title;
    lastUpdate = Date.now();
    outdatedSince = null;
    const news = problems().filter(text => !known.includes(text));
    if (news.length) announce(news.join('. '));
  }
  isRefreshing = false;
}

// A hidden tab has no stream, because a browser opens only six connections to a host.
function connect() {
  stream?.close();
  stream = null;
  if (document.hidden || !$('#top')) return;
  stream = new EventSource('/events');
  stream.onmessage = () => {
    lastMessage = Date.now();
    refresh();
  };
  // The browser retries by itself unless the server has refused. A request then shows whether the
  // log-in has ended or there are too many streams, in which case the page is polled.
  stream.onerror = async ({ target }) => {
    if (target.readyState === EventSource.CLOSED && await reload('/').catch(() => null)) target.onmessage();
  };
  lastConnect = Date.now();
}

function checkAge() {
  if (!stream) return;
  const now = Date.now();
  const isStale = now - Math.min(lastMessage, outdatedSince ?? now) > STALE_MS;
  if (isStale) {
    const seconds = Math.round((now - lastUpdate) / 1000);
    $('#age').textContent = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
    if (!document.body.classList.contains('is-stale')) announce($('#stale').textContent);
  }
  if (now - Math.max(lastMessage, lastConnect) > RECONNECT_MS) connect();
  document.body.classList.toggle('is-stale', isStale);
}

// Dialogs. One dialog shows the plan, and then the progress of the task.
function showDialog(page, url) {
  let dialog = $('dialog');
  if (!dialog) {
    dialog = document.body.appendChild(document.createElement('dialog'));
    dialog.addEventListener('close', () => { dialog.remove(); refresh(); });
  }
  const isTask = mode(page) === 'task';
  const heading = $('main h1', page);
  dialog.setAttribute('aria-label', heading.textContent);
  heading.tabIndex = -1;
  if (dialog.dataset.task === url) {
    morph(dialog, $('main', page));
  } else {
    dialog.replaceChildren(...$('main', page).childNodes);
    if (!dialog.open) dialog.showModal();
    // The focus does not begin on "Apply", so that a repeated key press applies nothing.
    ($('[aria-invalid], #close', dialog) ?? heading).focus();
  }
  dialog.dataset.task = isTask ? url : '';
  if (isTask) setTimeout(() => followTask(dialog, url), TASK_POLL_MS);
}

async function followTask(dialog, url) {
  const result = await reload(url).catch(() => null);
  if (!dialog.open) return;
  if (result?.response.status < 500) showDialog(result.page, url);
  else setTimeout(() => followTask(dialog, url), 4 * TASK_POLL_MS);
}

function showLostRequest(form, url) {
  $('.lost', form.parentNode)?.remove();
  const notice = document.createElement('p');
  notice.className = 'notice failed lost';
  notice.setAttribute('role', 'alert');
  notice.textContent = url === '/apply'
    ? 'This node did not respond, so the change may or may not have been applied. Check the history on another node.'
    : 'This node did not respond. Nothing was changed.';
  if (form.hidden) $('main').prepend(notice);
  else form.before(notice);
  notice.scrollIntoView({ block: 'nearest' });
}

async function submit(form, submitter, url) {
  const data = new FormData(form, submitter);
  const body = form.enctype === 'multipart/form-data' ? data : new URLSearchParams(data);
  const result = await load(url, { method: 'POST', body });
  if (!result) return;
  const { response, page } = result;
  if (['dialog', 'task'].includes(mode(page))) {
    // The form behind the dialog is valid now, so its old errors are removed.
    if (form.closest('main')) {
      form.querySelectorAll('.error, .notice.failed').forEach(one => one.remove());
      form.querySelectorAll('[aria-invalid]').forEach(one => one.removeAttribute('aria-invalid'));
    }
    showDialog(page, response.url);
  } else if (response.redirected) {
    location.assign(response.url);
  } else {
    $('dialog')?.close();
    outdatedSince = null;
    $('main').replaceWith($('main', page));
    ($('main [aria-invalid], main .invalid input') ?? $('main [role=alert], main [autofocus]') ?? $('main')).focus();
  }
}

document.addEventListener('submit', async event => {
  const form = event.target;
  if (!form.hasAttribute('data-fetch')) return;
  event.preventDefault();
  if (document.body.classList.contains('is-busy')) return;
  document.body.classList.add('is-busy');
  const url = event.submitter?.getAttribute('formaction') ?? form.getAttribute('action');
  await submit(form, event.submitter, url).catch(() => showLostRequest(form, url));
  document.body.classList.remove('is-busy');
});

document.addEventListener('click', async ({ target }) => {
  for (const menu of document.querySelectorAll('.menu[open]')) {
    if (!menu.firstElementChild.contains(target)) menu.open = false;
  }
  const copy = target.closest('[data-copy]');
  if (!copy) return;
  const code = $('code', copy.parentNode);
  getSelection().selectAllChildren(code);
  const isCopied = await navigator.clipboard.writeText(code.textContent).then(() => true, () => false);
  copy.textContent = isCopied ? 'Copied' : 'Selected';
});

// A link with data-close closes the dialog, unless it leads to another page.
document.addEventListener('click', event => {
  const link = event.target.closest('dialog a[data-close]');
  if (link && (link.dataset.close === 'always' || (link.href === location.href && mode(document) === 'live'))) {
    event.preventDefault();
    $('dialog').close();
  }
});

// A form with data-filter applies its values to the page while they are typed.
document.addEventListener('input', ({ target }) => {
  if (!target.form?.hasAttribute('data-filter')) return;
  const query = new URLSearchParams([...new FormData(target.form)].filter(([, value]) => value));
  history.replaceState(null, '', query.size ? `?${query}` : location.pathname);
  refresh();
});

document.addEventListener('keydown', event => {
  if (event.key === 'Escape') {
    const menu = $('.menu[open]');
    if (menu) menu.open = false;
    menu?.firstElementChild.focus();
  } else if (event.key === '/' && !event.ctrlKey && !event.metaKey && !event.target.closest('input, textarea, select')) {
    const find = $('[data-filter] [type=search]') ?? $('#find');
    if (find) event.preventDefault();
    find?.focus();
  }
});

document.addEventListener('visibilitychange', () => {
  lastMessage = Date.now();
  connect();
});
addEventListener('pagehide', () => stream?.close());
addEventListener('pageshow', connect);
setInterval(checkAge, 1000);
