// Returns the page's layout and accessibility faults.
(() => {
  const faults = []
  const say = (what, e) => faults.push(what + ': ' + (e ? e.outerHTML.slice(0, 120) : ''))
  const root = document.documentElement
  if (root.scrollWidth > innerWidth) {
    const wide = [...document.body.querySelectorAll('*')].find(e => e.getBoundingClientRect().right > innerWidth && !e.closest('.card, nav, .jump'))
    say(`it is ${root.scrollWidth} wide, the window ${innerWidth}`, wide)
  }
  for (const e of document.querySelectorAll('.card')) {
    if (e.scrollWidth > e.clientWidth + 1) say('a table is cut off', e)
  }
  if (document.querySelectorAll('h1').length !== 1) say('it needs exactly one h1')
  if (!root.lang || !document.title) say('it has no language or no title')
  for (const e of document.querySelectorAll('input:not([type=hidden]), select')) {
    if (!e.labels.length && !e.ariaLabel) say('no label', e)
  }
  for (const e of document.querySelectorAll('a, button, summary')) {
    if (!e.textContent.trim() && !e.ariaLabel) say('no name', e)
  }
  for (const e of document.querySelectorAll('svg')) {
    if (!e.ariaLabel && e.ariaHidden !== 'true') say('no description', e)
  }
  const ids = [...document.querySelectorAll('[id]')].map(e => e.id)
  if (new Set(ids).size !== ids.length) say('an id is repeated')

  // WCAG 2.2 requires a contrast of 4.5, or 3 for large text.
  const rgb = s => s.match(/[\d.]+/g).map(Number)
  const light = c => {
    const [r, g, b] = c.slice(0, 3).map(v => (v /= 255) <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4)
    return 0.2126 * r + 0.7152 * g + 0.0722 * b
  }
  const behind = e => {
    for (; e; e = e.parentElement) {
      const c = rgb(getComputedStyle(e).backgroundColor)
      if (c.length < 4 || c[3] === 1) return c
    }
    return [255, 255, 255]
  }
  for (const e of document.body.querySelectorAll('*')) {
    const own = [...e.childNodes].some(n => n.nodeType === 3 && n.data.trim())
    const box = e.getBoundingClientRect()
    if (!own || !box.width || box.right < 0 || e.tagName === 'OPTION') continue
    const s = getComputedStyle(e), size = parseFloat(s.fontSize)
    const a = light(rgb(e instanceof SVGElement ? s.fill : s.color)), b = light(behind(e))
    const ratio = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05)
    if (ratio < (size >= 24 || size >= 18.66 && s.fontWeight >= 700 ? 3 : 4.5)) say(`contrast ${ratio.toFixed(1)}`, e)
  }
  return faults
})()
