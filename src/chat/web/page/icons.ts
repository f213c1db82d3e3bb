/** The web chat's inline SVG icons. */
import type { VNode } from 'preact'
import { html } from './html.ts'

const ring = 'M8 1.7a6.3 6.3 0 1 0 0 12.6A6.3 6.3 0 0 0 8 1.7z'

/** SVG paths on a 16×16 grid. The icons differ in shape, so that users don't have to rely on colour. */
const paths = {
  info: `${ring}M8 7.3v4M8 4.7v.3`,
  queued: `${ring}M8 4.5V8l2.4 1.6`,
  running: 'M8 1.7a6.3 6.3 0 1 1-6.3 6.3',
  waiting: `${ring}M6.3 5.7v4.6M9.7 5.7v4.6`,
  ok: `${ring}M5 8.2l2.1 2.1L11 6`,
  warning: 'M8 2.2l6.2 11H1.8zM8 6.4v3.2M8 11.2v.3',
  failed: `${ring}M5.8 5.8l4.4 4.4M10.2 5.8l-4.4 4.4`,
  refused: `${ring}M3.6 3.6l8.8 8.8`,
  stale: 'M3 3l10 10M8 1.7a6.3 6.3 0 0 1 5.6 9M4 3.1a6.3 6.3 0 0 0 8 9.7',
  acknowledged: 'M1 8q7-9 14 0-7 9-14 0zM8 6.3a1.7 1.7 0 1 0 .01 0',
  good: 'M8 3.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9z',
  bad: 'M4 4l8 8M12 4l-8 8',
  off: 'M4 4h8v8H4z',
  busy: 'M3 4l4 4-4 4M9 4l4 4-4 4',
  unknown: 'M5 5.5a3 3 0 1 1 4.3 2.7C8.5 8.6 8 9 8 10M8 13v.3',
  menu: 'M2 4h12M2 8h12M2 12h12',
  close: 'M3.5 3.5l9 9M12.5 3.5l-9 9',
  chevron: 'M5.5 3l5 5-5 5',
  back: 'M10.5 3l-5 5 5 5',
  nodes: 'M2.5 2.5h11v4h-11zM2.5 9.5h11v4h-11zM5 4.5h.3M5 11.5h.3',
  down: 'M8 2.5v11M3.5 9L8 13.5 12.5 9',
  send: 'M2 8h11M8.5 3.5L13 8l-4.5 4.5',
}

export type IconName = keyof typeof paths

export function Icon({ name }: { name: IconName }): VNode {
  return drawIcon(name, paths[name])
}

export function drawIcon(name: string, path: string): VNode {
  return html`<svg class="icon icon-${name}" viewBox="0 0 16 16" aria-hidden="true"><path d=${path} /></svg>`
}
