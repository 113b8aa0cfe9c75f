// Functions that find things on a page by what a user sees. The browser tests prepend this file to
// their scripts.
const normal = text => (text ?? '').replace(/\s+/g, ' ').trim();
const bare = text => normal(text).replace(/( required|…)$/, '');
// An open dialog makes the rest of the page inert.
const front = () => document.querySelector('dialog[open]') ?? document.body;
const visible = selector => [...front().querySelectorAll(selector)].filter(one => one.checkVisibility());
const hasAll = (element, texts) => texts.every(text => normal(element?.innerText).includes(text));
const isReady = () => document.readyState === 'complete' && !document.body.classList.contains('is-busy');
const isNear = (element, text) =>
  !text || hasAll(element.closest('tr, li, article, fieldset, details.group, section'), [text]);

// Returns the enabled link or button with this text, in a row, card or section that contains `near`.
const control = (label, near) =>
  visible('a[href], button:enabled, summary').find(one =>
    [one.innerText, one.ariaLabel].map(bare).includes(bare(label)) && isNear(one, near));

const ownText = label => [...label.childNodes].filter(one => one !== label.control).map(one => one.textContent).join('');
const fields = () => visible('input, select, textarea');

// Returns the field with this label, in a row, card or section that contains `near`.
const field = (label, near) =>
  fields().find(one => [one.ariaLabel, ...[...one.labels].map(ownText)].map(bare).includes(label) && isNear(one, near));

// Returns the smallest row, card or paragraph that contains all texts.
const row = texts =>
  visible('tr, li, article, p').filter(one => hasAll(one, texts))
    .sort((a, b) => a.innerText.length - b.innerText.length)[0];

// Returns true if the card of a node lists a resource as running.
const runsOn = (node, resource) =>
  visible('article li a').some(one => one.innerText === resource && isNear(one, 'running') &&
    hasAll(one.closest('article').querySelector('h3'), [node]));

// Returns a text that differs between screens that are built from different kinds of elements.
const structure = () => {
  const kinds = visible('*').map(one => `${one.localName}.${one.getAttribute('class')}`);
  const theme = matchMedia('(prefers-color-scheme: dark)').matches;
  return [location.pathname, innerWidth, theme, front().className, ...new Set(kinds.sort())].join(' ');
};
