/**
 * The controls that the cluster panel only has for the lab (a simulated cluster): switches for each node's power and
 * network and for the mains power, the clock speed, and a reset.
 *
 * This module also converts the simulator's state to the types that the panel uses for real clusters.
 */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { html } from '../html.ts'
import { usePage } from '../page-context.ts'
import { Segments } from '../sidebar.ts'
import type { Lab, LabNode, LabUps, PanelNode, PanelQuorum } from '../wire.ts'
import { ClusterIcon, type ClusterIconName } from './icons.ts'
import { useClusterStrings } from './texts.ts'

/** Smaller timestamps are taken to be in seconds. This value is the year 5138 in seconds, but 1973 in milliseconds. */
const minEpochMs = 1e11

/** Posts a change to the simulator. `path` is relative to the lab's API URL, such as `clock`. */
type ChangeLab = (path: string, body: object) => void

export function describeLabQuorum({ nodes, quorate, qdevice }: Lab): PanelQuorum {
  const sumVotes = (voters: LabNode[]): number => voters.reduce((sum, node) => sum + node.votes, 0)
  const expected = sumVotes(nodes) + (qdevice?.votes ?? 0)
  if (quorate === null || expected === 0) return { state: 'standalone' }
  const present = sumVotes(nodes.filter((node) => node.online)) + (qdevice?.isVoting ? qdevice.votes : 0)
  return { state: quorate ? 'quorate' : 'lost', votes: { present, expected } }
}

export function describeLabNode(node: LabNode, lab: Lab): PanelNode {
  const condition = getCondition(node)
  const shown = lab.guests
    .filter((guest) => guest.node === node.name)
    .map((guest) => ({ ...guest, ha: typeof guest.ha === 'string' ? guest.ha : guest.ha?.state }))
    .sort((a, b) => a.vmid - b.vmid)
  return {
    name: node.name,
    condition,
    votes: { count: node.votes, isQuorate: node.quorate ?? (condition === 'online' && lab.quorate === true) },
    guests: { shown, omittedCount: 0 },
    storages: lab.storages.filter((storage) => !storage.nodes || storage.nodes.includes(node.name)),
  }
}

function getCondition({ power, network, online }: LabNode): PanelNode['condition'] {
  if (power === 'off') return 'poweredOff'
  if (network === 'cut') return 'networkCut'
  return online ? 'online' : 'offline'
}

interface SwitchesProps {
  node: LabNode
  /** If set, the user sees this warning and must confirm before the power or network is cut. */
  cutWarning: string | undefined
  changeLab: ChangeLab
}

/** The buttons that cut and restore a simulated node's power and network. */
export function Switches({ node, cutWarning, changeLab }: SwitchesProps): VNode {
  const strings = useClusterStrings()
  const { cancel } = usePage().strings
  const [pendingCut, setPendingCut] = useState<{ label: string; change: object }>()

  // Clear a pending confirmation when an exam ends, so that it doesn't reappear in the next one.
  useEffect(() => setPendingCut(undefined), [cutWarning === undefined])

  const apply = (change: object): void => {
    setPendingCut(undefined)
    changeLab(`nodes/${encodeURIComponent(node.name)}`, change)
  }
  const button = (icon: ClusterIconName, label: string, onClick: () => void): VNode =>
    html`<button type="button" class="button small" aria-label="${node.name}: ${label}"
      onClick=${onClick}><${ClusterIcon} name=${icon} />${label}</button>`
  const cutButton = (icon: ClusterIconName, label: string, change: object): VNode =>
    button(icon, label, () => (cutWarning ? setPendingCut({ label, change }) : apply(change)))

  return html`<div class="switches">
    ${node.power === 'on' ? cutButton('power', strings.cutPower, { power: 'off' }) : button('power', strings.powerOn, () => apply({ power: 'on' }))}
    ${node.network === 'up' ? cutButton('network', strings.cutNetwork, { network: 'cut' }) : button('network', strings.mendNetwork, () => apply({ network: 'up' }))}
  </div>
  ${
    pendingCut &&
    html`<div class="cut-question" role="group" aria-label="${node.name}: ${pendingCut.label}">
      <p role="alert">${cutWarning}</p>
      <button type="button" class="button small danger" onClick=${() => apply(pendingCut.change)}>${strings.anyway(pendingCut.label)}</button>
      <button type="button" class="button small" onClick=${() => setPendingCut(undefined)}>${cancel}</button>
    </div>`
  }`
}

/** The button that cuts and restores the mains power to the UPS that supplies all nodes. */
function Mains({ ups, changeLab }: { ups: LabUps; changeLab: ChangeLab }): VNode {
  const { state, action } = useClusterStrings().mains[ups.mains]
  const toggle = () => changeLab('ups', { mains: ups.mains === 'on' ? 'off' : 'on' })
  return html`<div class="mains"><span class="segments-label">${state}, ${ups.chargePercent} %</span>
    <button type="button" class="button" onClick=${toggle}><${ClusterIcon} name="power" />${action}</button></div>`
}

const speeds = [1, 10, 50]
/**
 * The scenarios that can be reset to one another. A reset keeps the lab's servers, so `single` and `pair`, which have
 * fewer, can only be reset to themselves.
 */
const threeHostScenarios = ['cluster', 'empty', 'azuay', 'odd', 'ceph']

export function Controls({ lab, changeLab }: { lab: Lab; changeLab: ChangeLab }): VNode {
  const strings = useClusterStrings()
  return html`<div class="controls">
    <div class="clock"><span class="segments-label">${strings.clock}</span><${Clock} now=${lab.clock.now} /></div>
    <${Segments} label=${strings.speed} value=${String(lab.clock.speed)} onChange=${(speed: string) => changeLab('clock', { speed: Number(speed) })}
      options=${speeds.map((speed) => ({ value: String(speed), label: `${speed}×` }))} />
    ${lab.ups && html`<${Mains} ups=${lab.ups} changeLab=${changeLab} />`}
    ${!lab.course && html`<${Reset} scenario=${lab.scenario} changeLab=${changeLab} />`}
  </div>`
}

const clockFormat = {
  day: 'numeric',
  month: 'short',
  hour: 'numeric',
  minute: '2-digit',
  second: '2-digit',
} as const

/** Shows the simulated time. `now` can be epoch milliseconds, epoch seconds or an ISO 8601 string. */
function Clock({ now }: { now: string | number }): VNode {
  const { language } = usePage()
  const date = new Date(typeof now === 'number' && now < minEpochMs ? now * 1000 : now)
  const text = Number.isNaN(date.getTime()) ? '–' : date.toLocaleString(language, clockFormat)
  return html`<output class="now">${text}</output>`
}

function Reset({ scenario, changeLab }: { scenario: string; changeLab: ChangeLab }): VNode {
  const strings = useClusterStrings()
  const { cancel } = usePage().strings
  const [chosen, setChosen] = useState<string>()
  const [isConfirming, setConfirming] = useState(false)
  const scenarios = threeHostScenarios.includes(scenario) ? threeHostScenarios : [scenario]
  const selectedScenario = chosen ?? scenario
  const reset = () => {
    setConfirming(false)
    changeLab('reset', { scenario: selectedScenario })
  }
  return html`<div class="reset" role="group" aria-label=${strings.reset}>
    <select aria-label=${strings.scenario} value=${selectedScenario} onChange=${(event: Event) => setChosen((event.currentTarget as HTMLSelectElement).value)}>
      ${scenarios.map((name) => html`<option value=${name} selected=${name === selectedScenario}>${name}</option>`)}
    </select>
    ${
      isConfirming
        ? html`<span class="sure" role="alert">${strings.resetSure}</span>
            <button type="button" class="button danger" onClick=${reset}>${strings.resetYes}</button>
            <button type="button" class="button" onClick=${() => setConfirming(false)}>${cancel}</button>`
        : html`<button type="button" class="button" onClick=${() => setConfirming(true)}>${strings.reset}</button>`
    }
  </div>`
}
