// Optional enhancements. Every page works without this script.

// Sections with data-live are refreshed every few seconds while the page is visible, unless they
// contain the focus, the selection or an open menu.
const interval = 5000
const parts = [...document.querySelectorAll('[data-live]')]

function busy(part) {
  const selection = document.getSelection()
  return part.contains(document.activeElement) || part.querySelector('.menu[open]') ||
    (selection && !selection.isCollapsed && part.contains(selection.anchorNode))
}

async function refresh() {
  if (document.hidden) return
  let ok = false
  try {
    const response = await fetch(location.href, { cache: 'no-store', signal: AbortSignal.timeout(2 * interval) })
    if (response.status === 401) location.reload() // the session has ended, and the login leads back here
    if (response.ok) {
      const next = new DOMParser().parseFromString(await response.text(), 'text/html')
      for (const part of parts) {
        const now = next.getElementById(part.id)
        if (now && !busy(part) && part.innerHTML !== now.innerHTML) {
          part.replaceChildren(...now.childNodes)
          copyable(part)
        } else if (now && part.id === 'title') { // its state must not fall behind the figures
          const state = now.querySelector('.state')
          if (state) part.querySelector('.state')?.replaceWith(state)
        }
      }
      ok = true
    }
  } catch { /* the node is unreachable; the next poll may reach another */ }
  document.body.classList.toggle('stale', !ok)
}

// Slow pages are polled less often.
async function live() {
  const start = performance.now()
  await refresh()
  setTimeout(live, Math.max(interval, 50 * (performance.now() - start)))
}

if (parts.length) {
  setTimeout(live, interval)
  document.addEventListener('visibilitychange', refresh)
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
