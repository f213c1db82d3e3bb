/**
 * The parts of the cluster panel that only a simulated cluster, the "lab", has: switches for the power and network of
 * each node, the mains, the speed of the clock, and a reset. It also converts the simulator's state into the form in
 * which real clusters are drawn. A cluster is "quorate" while a majority of its nodes' votes is present.
 */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { html } from '../html.ts'
import { usePage } from '../page-context.ts'
import { Segments } from '../sidebar.ts'
import type { Lab, LabNode, LabUps, PanelNode, PanelQuorum } from '../wire.ts'
import { ClusterIcon, type ClusterIconName } from './icons.ts'
import { useClusterStrings } from './texts.ts'

/** As seconds this is the year 5138, and as milliseconds 1973, so a smaller time is in seconds. */
const minEpochMs = 1e11

/** Changes the lab. `path`: below the lab's address. */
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
  /** With it, a cut shows this price and asks first. */
  cutWarning: string | undefined
  changeLab: ChangeLab
}

/** Cuts and restores the power and the network of a simulated node. */
export function Switches({ node, cutWarning, changeLab }: SwitchesProps): VNode {
  const strings = useClusterStrings()
  const { cancel } = usePage().strings
  const [askedCut, setAskedCut] = useState<{ label: string; change: object }>()

  // A question must not come back with the next exam.
  useEffect(() => setAskedCut(undefined), [cutWarning === undefined])

  const apply = (change: object): void => {
    setAskedCut(undefined)
    changeLab(`nodes/${encodeURIComponent(node.name)}`, change)
  }
  const button = (icon: ClusterIconName, label: string, onClick: () => void): VNode =>
    html`<button type="button" class="button small" aria-label="${node.name}: ${label}"
      onClick=${onClick}><${ClusterIcon} name=${icon} />${label}</button>`
  const cutButton = (icon: ClusterIconName, label: string, change: object): VNode =>
    button(icon, label, () => (cutWarning ? setAskedCut({ label, change }) : apply(change)))

  return html`<div class="switches">
    ${node.power === 'on' ? cutButton('power', strings.cutPower, { power: 'off' }) : button('power', strings.powerOn, () => apply({ power: 'on' }))}
    ${node.network === 'up' ? cutButton('network', strings.cutNetwork, { network: 'cut' }) : button('network', strings.mendNetwork, () => apply({ network: 'up' }))}
  </div>
  ${
    askedCut &&
    html`<div class="cut-question" role="group" aria-label="${node.name}: ${askedCut.label}">
      <p role="alert">${cutWarning}</p>
      <button type="button" class="button small danger" onClick=${() => apply(askedCut.change)}>${strings.anyway(askedCut.label)}</button>
      <button type="button" class="button small" onClick=${() => setAskedCut(undefined)}>${cancel}</button>
    </div>`
  }`
}

/** Cuts and restores the mains that feed the UPS of all nodes. */
function Mains({ ups, changeLab }: { ups: LabUps; changeLab: ChangeLab }): VNode {
  const { state, action } = useClusterStrings().mains[ups.mains]
  const toggle = () => changeLab('ups', { mains: ups.mains === 'on' ? 'off' : 'on' })
  return html`<div class="mains"><span class="segments-label">${state}, ${ups.chargePercent} %</span>
    <button type="button" class="button" onClick=${toggle}><${ClusterIcon} name="power" />${action}</button></div>`
}

const speeds = [1, 10, 50]
/** A reset keeps the lab's servers, so `single` and `pair` can only start again as themselves. */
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

/** Milliseconds, seconds or ISO 8601. */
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
