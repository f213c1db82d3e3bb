/**
 * Decides what users should do next about nodes that have left the cluster. Every card about such a node takes its
 * advice and its buttons from here, so that an incident, `status`, `why`, `down`, `node status` and `health` agree.
 */
import { joinInSentence } from '../../../core/cards/name-list.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { type Action, commandButton, maxButtons } from '../../../core/message.ts'
import type { Template } from '../../../core/placeholders.ts'

/** In each pair, the first text is for one node and the second for several. */
const texts = defineTexts({
  en: {
    reconnect: [
      'Check the cluster network of {nodes} (cable, switch) and its service corosync.',
      'Check the cluster network of {nodes} (cables, switch) and their service corosync.',
    ],
    check: [
      'Power on {nodes}, or check its network cable and switch.',
      'Power on {nodes}, or check their network cables and switch.',
    ],
    powerOn: ['Power on {nodes}.', 'Power on {nodes}.'],
    byHand: [
      'Use the power button or the BMC of {nodes}: it has no known Wake-on-LAN address or power device.',
      'Use the power buttons or BMCs of {nodes}: they have no known Wake-on-LAN address or power device.',
    ],
    wakeButton: 'Power on {node}',
    recoverButton: 'If {node} stays down',
  },
  es: {
    reconnect: [
      'Revisa la red del clúster de {nodes} (cable, switch) y su servicio corosync.',
      'Revisa la red del clúster de {nodes} (cables, switch) y su servicio corosync.',
    ],
    check: [
      'Enciende {nodes}, o revisa su cable de red y el switch.',
      'Enciende {nodes}, o revisa sus cables de red y el switch.',
    ],
    powerOn: ['Enciende {nodes}.', 'Enciende {nodes}.'],
    byHand: [
      'Usa el botón de encendido o el BMC de {nodes}: no se le conoce Wake-on-LAN ni dispositivo de encendido.',
      'Usa los botones de encendido o los BMC de {nodes}: no se les conoce Wake-on-LAN ni dispositivo de encendido.',
    ],
    wakeButton: 'Encender {node}',
    recoverButton: 'Si {node} sigue caído',
  },
})

export interface DeadNode {
  name: string
  /** Set if the node still answers Quorum, so that it needs its network and not its power. */
  isCutOff?: boolean | undefined
  /** Set if the node is known to be off. Otherwise it may be running without a network. */
  isOff?: boolean | undefined
  /** Set if `node wake` can't power the node on. */
  needsPerson?: boolean | undefined
}

/** A command to offer as a button. */
export interface Step {
  line: string
  label: string
}

/** Returns a button for each of the first steps, and highlights the first. */
export function toStepButtons(steps: readonly Step[]): Action[] {
  const buttons = steps.slice(0, maxButtons).map(({ line, label }) => commandButton(line, label))
  if (buttons[0]) buttons[0].style = 'primary'
  return buttons
}

/** Returns the advice for the nodes, and the commands that carry it out. Both are empty if there is no node. */
export function adviseOnDeadNodes(nodes: readonly DeadNode[], language: Language): { advice: string; steps: Step[] } {
  const { reconnect, check, powerOn, byHand, wakeButton, recoverButton } = texts[language]
  const describe = ([one, many]: readonly Template<'nodes'>[], fits: (node: DeadNode) => unknown): string[] => {
    const names = nodes.filter(fits).map(({ name }) => name)
    if (names.length === 0) return []
    return [interpolate(names.length === 1 ? one! : many!, { nodes: joinInSentence(names, language) })]
  }
  const sentences = [
    ...describe(reconnect, ({ isCutOff }) => isCutOff),
    ...describe(check, ({ isCutOff, isOff }) => !isCutOff && !isOff),
    ...describe(powerOn, ({ isCutOff, isOff }) => !isCutOff && isOff),
    ...describe(byHand, ({ isCutOff, needsPerson }) => !isCutOff && needsPerson),
  ]

  const silentNodes = nodes.filter(({ isCutOff }) => !isCutOff)
  const steps = silentNodes
    .filter(({ needsPerson }) => !needsPerson)
    .map(({ name: node }) => ({ line: `node wake ${node}`, label: interpolate(wakeButton, { node }) }))
  const node = silentNodes[0]?.name
  // Put this second, so that it is on the card however many nodes can be powered on.
  if (node !== undefined)
    steps.splice(1, 0, { line: `node recover ${node}`, label: interpolate(recoverButton, { node }) })
  return { advice: sentences.join(' '), steps }
}

/** Returns the advice for powering on a node that `node wake` can't. */
export const describePowerButton = (node: string, language: Language): string =>
  interpolate(texts[language].byHand[0]!, { nodes: node })
