/**
 * The bar above the web chat that lists the channel's open incidents, whose cards would otherwise scroll out of view.
 *
 * During a power cut it also shows the countdown to the cluster's shutdown, with a button to abort it.
 */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { appearanceOf } from '../../../core/message.ts'
import { ErrorPart } from './error-part.ts'
import { useClicks } from './hooks/use-clicks.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'
import { hrefOf } from './route.ts'
import type { Thread } from './timeline.ts'

const tickMs = 250

/**
 * Returns whether the thread is an unresolved incident. We only use the incident's own cards, whose IDs start with
 * `i-`, because a reply to `incident show` isn't kept up to date.
 */
function isOpen({ card: { id, message } }: Thread): boolean {
  return id.startsWith('i-') && (message.incidentState === 'open' || message.incidentState === 'acknowledged')
}

/** Ranks an incident with a countdown highest, followed by any other power cut. */
function rankUrgency({ card: { message } }: Thread): number {
  if (message.countdownEndsAt) return 2
  return message.event?.kind === 'ups.on-battery' ? 1 : 0
}

/** Renders a link for each open incident, most urgent first. */
export function OpenIncidents({ threads }: { threads: readonly Thread[] }): VNode | null {
  const { strings } = usePage()
  // An incident can have several cards. The map keeps the last one.
  const newestByIncident = new Map(threads.filter(isOpen).map((thread) => [thread.card.message.incident, thread]))
  const open = [...newestByIncident.values()].sort((a, b) => rankUrgency(b) - rankUrgency(a))
  if (open.length === 0) return null

  const rows = open.map((thread) => html`<${OpenIncident} key=${thread.card.id} ...${thread} />`)
  return html`<nav class="open-incidents" aria-label=${strings.openIncidents}>${rows}</nav>`
}

function OpenIncident({ card, replies }: Thread): VNode {
  const { channel } = usePage()
  const clicks = useClicks(card, replies.length)
  const { title, actions, countdownEndsAt } = card.message
  const abort = actions?.find(({ id }) => id === 'cancel')
  // If Abort is rejected, show the error here too. The card may be out of view, and the user must not assume it worked.
  const [replyCountAtClick, setReplyCountAtClick] = useState(Infinity)
  const fault = clicks.fault ?? replies.slice(replyCountAtClick).find(({ message }) => message.error)?.message.error

  const clickAbort = () => {
    setReplyCountAtClick(replies.length)
    clicks.click('cancel')
  }
  const isAcknowledged = appearanceOf(card.message) === 'acknowledged'
  return html`<div class="incident-row state-${isAcknowledged ? 'acknowledged' : 'failed'}">
    <a class="open-incident" href=${hrefOf(channel, card.id)} title=${title}><${Icon} name=${isAcknowledged ? 'acknowledged' : 'warning'} /><span>${title}</span></a>
    ${countdownEndsAt && html`<${SecondsLeft} endsAt=${countdownEndsAt} />`}
    ${abort && html`<button type="button" class="button danger" disabled=${clicks.isSent('cancel')} onClick=${clickAbort}>${abort.label}</button>`}
  </div>
  ${abort && fault && html`<${ErrorPart} error=${fault} alert=${true} />`}`
}

/** Shows a countdown. It uses the browser's clock, so it is off by as much as that clock is. */
function SecondsLeft({ endsAt }: { endsAt: string }): VNode {
  const [nowMs, setNowMs] = useState(Date.now)
  useEffect(() => {
    const timer = setInterval(() => setNowMs(Date.now()), tickMs)
    return () => clearInterval(timer)
  }, [])

  const seconds = Math.max(0, Math.floor((Date.parse(endsAt) - nowMs) / 1000))
  return html`<span class="seconds-left" role="timer">${seconds} s</span>`
}
