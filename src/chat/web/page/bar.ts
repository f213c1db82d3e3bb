import type { VNode } from 'preact'
import { html } from './html.ts'

interface BarProps {
  label: string
  /** 0-100; undefined: unknown. */
  percent: number | undefined
  /** The length of the bar, if it is not the percent. */
  drawn?: number
  text?: string
}

export function Bar({ label, percent, drawn = percent ?? 0, text }: BarProps): VNode {
  return html`<div class="bar" role="progressbar" aria-label=${label} aria-valuemin="0" aria-valuemax="100"
    aria-valuenow=${percent && Math.round(percent)} aria-valuetext=${text}>
    <span style=${{ width: `${Math.min(100, Math.max(0, drawn))}%` }}></span>
  </div>`
}

/** `42%`, or `42 %` in Spanish; empty while unknown. */
export function percentText(percent: number | undefined, language: string): string {
  return percent === undefined ? '' : (percent / 100).toLocaleString(language, { style: 'percent' })
}

const highPercent = 85
const criticalPercent = 95

/** How much of a resource is used. */
export function Meter({ label, percent }: { label: string; percent: number }): VNode {
  const used = Math.round(Math.min(100, Math.max(0, percent)))
  const classes = ['bar', 'meter', used >= highPercent && 'high', used >= criticalPercent && 'critical']
  return html`<div class=${classes.filter(Boolean).join(' ')} role="meter" aria-label=${label} aria-valuenow=${used}>
    <span style=${{ width: `${used}%` }}></span>
  </div>`
}
