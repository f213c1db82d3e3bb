/**
 * The bar above the web chat that lists the channel's open incidents, whose cards would otherwise scroll out of view.
 *
 * An incident that is resolved while the page is open leaves a row that says so, until the user closes it or another is
 * resolved. During a power cut the bar also shows the countdown to the cluster's shutdown, with a button to abort it.
 */
import type { VNode } from 'preact'
import { useEffect, useLayoutEffect, useState } from 'preact/hooks'
import { linksOf } from '../../../core/cards/message-links.ts'
import { appearanceOf } from '../../../core/message.ts'
import { ErrorPart } from './error-part.ts'
import { findCard } from './hooks/use-auto-scroll.ts'
import { useClicks } from './hooks/use-clicks.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'
import { hrefOf } from './route.ts'
import type { Thread } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

const tickMs = 250

const isOpen = ({ card }: Thread): boolean => linksOf(card).open === 'incident'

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
  const { resolved, dismiss } = useLastResolved(threads, open)
  if (open.length === 0 && !resolved) return null

  const rows = open.map((thread) => html`<${OpenIncident} key=${thread.card.id} ...${thread} />`)
  return html`<nav class="open-incidents" aria-label=${strings.incidents}>${rows}${
    resolved &&
    html`<div class="incident-row state-ok"><${IncidentLink} card=${resolved} icon="ok" />
      <button type="button" class="icon-button" aria-label=${strings.close} title=${strings.close} onClick=${dismiss}><${Icon} name="close" /></button>
    </div>`
  }</nav>`
}

/** Returns the card of the incident that was resolved last among those that the bar has shown as open. */
function useLastResolved(threads: readonly Thread[], open: readonly Thread[]) {
  const openIds = open.map(({ card }) => card.id)
  const [shownIds, setShownIds] = useState<readonly string[]>([])
  useLayoutEffect(() => setShownIds([...new Set([...shownIds, ...openIds])]), [openIds.join()])

  const cards = threads.map(({ card }) => card)
  const ended = cards.filter(({ id, message }) => shownIds.includes(id) && message.incidentState === 'resolved')
  return { resolved: ended.toSorted((a, b) => a.seq - b.seq).at(-1), dismiss: () => setShownIds(openIds) }
}

function IncidentLink({ card: { id, message }, icon }: { card: ChatMessage; icon: string }): VNode {
  const { channel } = usePage()
  // The link changes nothing if the thread is already open, so also scroll to the card.
  const showCard = () => findCard(document.body, id)?.scrollIntoView({ block: 'start' })
  return html`<a class="open-incident" href=${hrefOf(channel, id)} title=${message.title} onClick=${showCard}><${Icon} name=${icon} /><span>${message.title}</span></a>`
}

function OpenIncident({ card, replies }: Thread): VNode {
  const clicks = useClicks(card, replies.length)
  const { actions, countdownEndsAt } = card.message
  const abort = actions?.find(({ id }) => id === 'cancel')
  // If Abort is rejected, show the error here too. The card may be out of view, and the user must not assume it worked.
  const [seqAtClick, setSeqAtClick] = useState(Infinity)
  const fault = clicks.fault ?? replies.find(({ seq, message }) => seq > seqAtClick && message.error)?.message.error

  const clickAbort = () => {
    setSeqAtClick(Math.max(card.seq, ...replies.map(({ seq }) => seq)))
    clicks.click('cancel')
  }
  const isAcknowledged = appearanceOf(card.message) === 'acknowledged'
  return html`<div class="incident-row state-${isAcknowledged ? 'acknowledged' : 'failed'}">
    <${IncidentLink} card=${card} icon=${isAcknowledged ? 'acknowledged' : 'warning'} />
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
