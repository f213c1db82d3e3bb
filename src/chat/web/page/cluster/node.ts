/**
 * Renders one Proxmox node in the cluster panel, with its votes, load, guests and storages.
 *
 * Proxmox keeps reporting the last known state for the guests of a failed node. So for those guests we spell out the
 * status, and don't show the HA state `started`, which users would read as "running".
 */
import type { ComponentChildren, VNode } from 'preact'
import { Meter, percentText } from '../bar.ts'
import { html } from '../html.ts'
import { usePage } from '../page-context.ts'
import { Command } from '../rich-text.ts'
import type { PanelGuest, PanelGuests, PanelNode, PanelStorage } from '../wire.ts'
import { ClusterIcon, type ClusterIconName } from './icons.ts'
import { useClusterStrings } from './texts.ts'

const conditionIcons: Record<PanelNode['condition'] | 'spare', ClusterIconName> = {
  online: 'ok',
  unknown: 'warning',
  offline: 'failed',
  spare: 'power',
  poweredOff: 'failed',
  networkCut: 'failed',
}

/** Called when a guest is clicked. If it is `undefined`, guests aren't clickable. */
type OnShow = ((guest: PanelGuest) => void) | undefined

/** Renders the node. For a simulated node, `children` are its power and network switches. */
export function NodeCard({
  node,
  onShow,
  children,
}: {
  node: PanelNode
  onShow?: OnShow
  children?: ComponentChildren
}): VNode {
  const strings = useClusterStrings()
  const { name, votes, load, guests, storages } = node
  const condition = node.isOffOnPurpose ? 'spare' : node.condition
  const icon = conditionIcons[condition]
  // Check the vote count first, because Proxmox reports a standalone host, which has no votes, as quorate.
  const describeVotes = ({ count, isQuorate }: NonNullable<PanelNode['votes']>): string =>
    count === 0 ? strings.notInCluster : `${strings.votes(count)} · ${isQuorate ? strings.quorate : strings.notQuorate}`
  return html`<article class="node state-${icon}" data-node=${name} aria-label=${name}>
    <header><h2>${name}</h2><span class="condition"><${ClusterIcon} name=${icon} />${strings.conditions[condition]}</span></header>
    ${votes && html`<p class="votes">${describeVotes(votes)}</p>`}
    ${load && html`<div class="load"><${Load} name="CPU" percent=${load.cpuPercent} /><${Load} name=${strings.memory} percent=${load.memoryPercent} /></div>`}
    <${GuestList} guests=${guests} isNodeOnline=${condition === 'online'} onShow=${onShow} />
    <ul class="storages" aria-label=${strings.storages}>${storages.map((storage) => html`<${Storage} key=${storage.storage} storage=${storage} />`)}</ul>
    ${children}
  </article>`
}

function Load({ name, percent }: { name: string; percent: number }): VNode {
  const { language } = usePage()
  return html`<div>${name} ${percentText(percent, language)}<${Meter} label=${name} percent=${percent} /></div>`
}

export function GuestList({
  guests,
  isNodeOnline = true,
  onShow,
}: {
  guests: PanelGuests
  isNodeOnline?: boolean
  onShow?: OnShow
}): VNode {
  const strings = useClusterStrings()
  const { shown, omittedCount } = guests
  return html`<ul class="guests" aria-label=${strings.guests}>
    ${shown.map((guest) => html`<${Guest} key=${guest.sid} guest=${guest} isNodeOnline=${isNodeOnline} onShow=${onShow} />`)}
    ${shown.length === 0 && html`<li class="none">${strings.noGuests}</li>`}
    ${omittedCount > 0 && html`<li class="none">${strings.moreGuests(omittedCount)} <${Command} text=${strings.listLine} /></li>`}
  </ul>`
}

/** The icon for each status, with `stop` as the default. `still` is a simulated guest that can't reach its disk. */
const guestIcons: Record<string, ClusterIconName> = {
  running: 'play',
  template: 'template',
  paused: 'pause',
  still: 'pause',
  'io-error': 'pause',
  unknown: 'unknown',
}

function Guest({ guest, isNodeOnline, onShow }: { guest: PanelGuest; isNodeOnline: boolean; onShow: OnShow }): VNode {
  const strings = useClusterStrings()
  const { sid, vmid, name, node, ha } = guest
  const status = guest.template ? 'template' : guest.status
  const statusText = strings.guestStates[status] ?? status
  const isStatusUncertain = status === 'unknown' || (!isNodeOnline && status !== 'template')
  // HA keeps the state `started` for the guests of a failed node until it fences the node.
  const haText = isStatusUncertain && ha === 'started' ? strings.managedByHa : ha && strings.haState(ha)
  const notes = [isStatusUncertain && statusText, haText].filter(Boolean)
  const button = onShow && { type: 'button', onClick: () => onShow(guest) }

  return html`<li><${button ? 'button' : 'div'} ...${button} class="guest guest-${status}" data-sid=${sid} data-on=${node} title="${sid} ${name}: ${statusText}">
    <${ClusterIcon} name=${guestIcons[status] ?? 'stop'} /><span class="vmid">${vmid}</span><span class="guest-name">${name}</span>
    ${!isStatusUncertain && html`<span class="unseen">${statusText}</span>`}
    ${notes.length > 0 && html`<span class="ha ha-${ha}">${notes.join(' · ')}</span>`}
  <//></li>`
}

function Storage({ storage: { storage, type, shared, isUnknown } }: { storage: PanelStorage }): VNode {
  const strings = useClusterStrings()
  const kindIcon = shared ? 'shared' : 'disk'
  const notes = [shared && strings.shared, isUnknown && strings.unknown].filter(Boolean)
  return html`<li title="${storage}: ${[type, ...notes].join(', ')}">
    <${ClusterIcon} name=${isUnknown ? 'unknown' : kindIcon} /><span>${storage}</span><span class="unseen">${notes.join(', ')}</span>
  </li>`
}
