// Optional enhancements. Every page works without this script.

// A page belongs to one moment. Its main part is replaced as a whole every few seconds, or else it says that it is old.
const interval = 5000
const oldAfter = 60000
const main = document.querySelector('main')
const moment = document.getElementById('moment')
const notice = document.getElementById('old')

// The message of the action that led here stays, although the server sends it only once.
const flash = main.querySelector(':scope > .flash[role=status]')

function contentOf(part) {
  const copy = part.cloneNode(true)
  copy.querySelector(':scope > .flash[role=status]')?.remove()
  return copy.innerHTML.trim()
}

let shown = contentOf(main)

function sayOld(why) {
  if (notice.textContent.startsWith(why)) return
  const reload = Object.assign(document.createElement('a'), { href: '', textContent: 'Reload' })
  notice.replaceChildren(why + ' ', reload)
}

// A replacement would lose what the user has typed or selected, or move a menu's items under the pointer.
function isBusy() {
  const selection = document.getSelection()
  const isSelecting = selection && !selection.isCollapsed && main.contains(selection.anchorNode)
  const hasTyped = [...main.querySelectorAll('input, textarea')].some(field => field.value !== field.defaultValue)
  return isSelecting || hasTyped || hasChosen || main.querySelector('input:focus, select:focus, textarea:focus, .menu[open]')
}

let hasChosen = false
main.addEventListener('change', event => { hasChosen ||= event.target.matches('select, [type=checkbox], [type=radio]') })

// Returns the elements that match a selector, each under a name that it will also have in the next version of the page.
function named(selector) {
  const elements = new Map()
  for (const element of main.querySelectorAll(selector)) {
    const label = element.getAttribute('href') ?? element.ariaLabel ?? element.querySelector('summary, th')?.textContent ?? element.textContent
    let name = element.tagName + label
    while (elements.has(name)) name += '+'
    elements.set(name, element)
  }
  return elements
}

// Replaces the main part, and keeps open details, the focus and scroll positions.
function replaceMain(next) {
  const stateful = 'a, button, summary, details, .card'
  const before = [...named(stateful)].map(([name, e]) => ({ name, open: e.open, left: e.scrollLeft, focused: e === document.activeElement }))
  const { scrollX, scrollY } = window

  next.querySelector(':scope > .flash[role=status]')?.remove()
  main.replaceChildren(...(flash ? [flash] : []), ...next.childNodes)
  copyable(main)

  const after = named(stateful)
  for (const { name, open, left, focused } of before) {
    const element = after.get(name)
    if (!element) continue
    if (element.tagName === 'DETAILS') element.open = open
    if (left) element.scrollLeft = left
    if (focused) element.focus({ preventScroll: true })
  }
  window.scrollTo(scrollX, scrollY)
}

// Returns the page as it is now, or null if the node does not send it. The next poll may reach another node.
async function fetchPage() {
  try {
    const response = await fetch(location.href, { cache: 'no-store', signal: AbortSignal.timeout(2 * interval) })
    if (response.status === 401) location.reload() // the session has ended, and the login leads back here
    return response.ok ? new DOMParser().parseFromString(await response.text(), 'text/html') : null
  } catch {
    return null
  }
}

let latestPoll = 0

async function refresh() {
  if (document.hidden) return
  const poll = ++latestPoll
  const page = await fetchPage()
  if (poll !== latestPoll) return

  const next = page?.querySelector('main[data-refresh]')
  if (!next) return sayOld('This page cannot be refreshed, and may be out of date.')

  const content = contentOf(next)
  if (content !== shown) {
    if (isBusy()) return sayOld('This page has changed since it was loaded.')
    replaceMain(next)
    shown = content
  }
  moment.textContent = page.getElementById('moment').textContent
  notice.replaceChildren()
}

// Slow pages are polled less often, and say so once they are old.
async function poll() {
  const start = performance.now()
  await refresh()

  const pause = Math.max(interval, 50 * (performance.now() - start))
  if (pause > oldAfter) setTimeout(sayAged, oldAfter)
  setTimeout(poll, pause)
}

function sayAged() {
  if (!notice.textContent) sayOld('This page is more than a minute old.')
}

// A form is checked when it is submitted. The answer to a POST, such as a new token, cannot be loaded again.
if (main.hasAttribute('data-refresh')) {
  setTimeout(poll, interval)
  document.addEventListener('visibilitychange', refresh)
} else if (main.hasAttribute('data-ages')) {
  setTimeout(sayAged, oldAfter)
}

// On a phone, the navigation scrolls horizontally.
document.querySelector('nav [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' })

// Escape, or a click elsewhere, closes a menu of actions.
document.addEventListener('click', event => {
  for (const menu of document.querySelectorAll('.menu[open]')) menu.open = menu.contains(event.target)
})
document.addEventListener('keydown', event => {
  const menu = document.querySelector('.menu[open]')
  if (!menu || event.key !== 'Escape') return
  menu.open = false
  menu.querySelector('summary').focus()
})

// A second click would discard the response to the first, and might reach another node.
for (const form of document.querySelectorAll('form.ask[method=post]')) {
  let sent = -Infinity
  form.addEventListener('submit', event => {
    if (event.timeStamp - sent < interval) event.preventDefault()
    else sent = event.timeStamp
  })
  window.addEventListener('pageshow', () => { sent = -Infinity })
}

// Adds copy buttons. The clipboard is available only over HTTPS and on localhost.
function copyable(root) {
  if (!navigator.clipboard) return
  for (const text of root.querySelectorAll('[data-copy]')) {
    const button = document.createElement('button')
    button.type = 'button'
    button.className = 'copy'
    button.title = 'Copy'
    button.setAttribute('aria-label', 'Copy ' + text.textContent)
    button.addEventListener('click', async () => {
      await navigator.clipboard.writeText(text.textContent)
      button.classList.add('copied')
      setTimeout(() => button.classList.remove('copied'), 1200)
    })
    text.after(button)
  }
}
copyable(document)

// Suggest the browser's time zone first.
document.getElementById('zone-list')?.prepend(new Option('', Intl.DateTimeFormat().resolvedOptions().timeZone))

// Remove the flash message from the URL, so that it is not repeated on reload or in a shared link.
const here = new URL(location.href)
if (here.searchParams.has('done')) {
  here.searchParams.delete('done')
  history.replaceState(null, '', here)
}

// A preview with a reason is the response to a POST, which the browser cannot go back to. Its entry in the history
// becomes that of the empty form, whose parameters are already in the URL.
if (here.pathname.endsWith('/show') && document.querySelector('form.ask')) {
  const form = new URL(encodeURIComponent(here.searchParams.get('view')), here)
  here.searchParams.delete('view')
  form.search = here.search
  history.replaceState(null, '', form)
}
