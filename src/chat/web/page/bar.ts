/** Progress bar and usage meter components for the web chat. */
import type { VNode } from 'preact'
import { html } from './html.ts'

interface BarProps {
  label: string
  /** From 0 to 100, or `undefined` if the progress is unknown. */
  percent: number | undefined
  /** How much of the bar to fill, in percent. Defaults to `percent`. */
  drawn?: number
  /** Describes the progress to screen readers. */
  text?: string
}

export function Bar({ label, percent, drawn = percent ?? 0, text }: BarProps): VNode {
  return html`<div class="bar" role="progressbar" aria-label=${label} aria-valuemin="0" aria-valuemax="100"
    aria-valuenow=${percent && Math.round(percent)} aria-valuetext=${text}>
    <span style=${{ width: `${Math.min(100, Math.max(0, drawn))}%` }}></span>
  </div>`
}

/** Formats a percentage, as `42%` in English or `42 %` in Spanish. Returns an empty string for `undefined`. */
export function percentText(percent: number | undefined, language: string): string {
  return percent === undefined ? '' : (percent / 100).toLocaleString(language, { style: 'percent' })
}

const highPercent = 85
const criticalPercent = 95

/** Shows how much of a resource is in use, and highlights high and critical usage. */
export function Meter({ label, percent }: { label: string; percent: number }): VNode {
  const used = Math.round(Math.min(100, Math.max(0, percent)))
  const classes = ['bar', 'meter', used >= highPercent && 'high', used >= criticalPercent && 'critical']
  return html`<div class=${classes.filter(Boolean).join(' ')} role="meter" aria-label=${label} aria-valuenow=${used}>
    <span style=${{ width: `${used}%` }}></span>
  </div>`
}
