/**
 * Describes problems with the QDevice, the external tie-breaking voter of a small cluster: which nodes are missing its
 * vote, and which nodes we couldn't query about it.
 *
 * For example: "The service corosync-qdevice is not running on pve2, so the QDevice's vote is missing there." All
 * commands share these sentences, so that they mention the same node, service and next step.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { listNodesWithView, type Qdevice } from './quorum.ts'

const texts = defineTexts({
  en: {
    ended: {
      summary: 'corosync-qdevice is not running on {nodes}',
      text: "The service corosync-qdevice is not running on {nodes}, so the QDevice's vote is missing there.",
      advice: 'On {nodes}: `systemctl enable --now corosync-qdevice`',
    },
    disconnected: {
      summary: 'the QDevice is not connected to {nodes}',
      text: 'The QDevice is not connected to corosync-qdevice on {nodes}, or votes for other nodes, so its vote is missing there.',
      advice: 'Check the service corosync-qnetd on the QDevice host, and the network to it.',
    },
    unread: {
      summary: "the QDevice's vote on {nodes} is unknown",
      text: "The QDevice's vote on {nodes} is unknown: no usable answer came from there.",
      advice: 'On {nodes}: `pvecm status`',
    },
    'out-of-reach': {
      summary: "the QDevice's vote on {nodes} is unknown",
      text: "The QDevice's vote on {nodes} is unknown: a node shows it only at its own address.",
      advice: 'Add that to `endpoints`, or run `pvecm status` there.',
    },
  },
  es: {
    ended: {
      summary: 'corosync-qdevice no está en ejecución en {nodes}',
      text: 'El servicio corosync-qdevice no está en ejecución en {nodes}, así que ahí falta el voto del QDevice.',
      advice: 'En {nodes}: `systemctl enable --now corosync-qdevice`',
    },
    disconnected: {
      summary: 'el QDevice no está conectado con {nodes}',
      text: 'El QDevice no está conectado con corosync-qdevice en {nodes}, o vota por otros nodos, así que ahí falta su voto.',
      advice: 'Revisa el servicio corosync-qnetd en el host del QDevice y la red hasta él.',
    },
    unread: {
      summary: 'se desconoce el voto del QDevice en {nodes}',
      text: 'Se desconoce el voto del QDevice en {nodes}: no llegó una respuesta válida de ahí.',
      advice: 'En {nodes}: `pvecm status`',
    },
    'out-of-reach': {
      summary: 'se desconoce el voto del QDevice en {nodes}',
      text: 'Se desconoce el voto del QDevice en {nodes}: un nodo solo lo muestra en su propia dirección.',
      advice: 'Agrégala a `endpoints` o ejecuta ahí `pvecm status`.',
    },
  },
})

/**
 * The problem states that a node can have, worst first. `ended` means that its QDevice service isn't running, `unread`
 * that it gave no usable response this time, and `out-of-reach` that we have no way to query it.
 */
const viewsWorstFirst = ['ended', 'disconnected', 'unread', 'out-of-reach'] as const

export interface QdeviceNote {
  /**
   * `info` if the QDevice is connected and some nodes are merely out of our reach. That's permanent, so don't warn
   * daily.
   */
  state: 'warning' | 'info'
  /** The worst problem, worded for use in a title. */
  summary: string
  /** One line per problem, each with its next step. */
  text: string
}

/** Returns a note about the QDevice's problems, or `undefined` if there is no QDevice or every node has its vote. */
export function describeQdevice(qdevice: Qdevice | undefined, language: Language): QdeviceNote | undefined {
  const findings = viewsWorstFirst
    .map((view) => ({ view, nodes: listNodesWithView(qdevice, view).join(', '), ...texts[language][view] }))
    .filter(({ nodes }) => nodes !== '')
  const [worst] = findings
  if (!worst) return undefined

  const lines = findings.map(
    ({ text, advice, nodes }) => `${interpolate(text, { nodes })} ${interpolate(advice, { nodes })}`,
  )
  return {
    state: worst.view === 'out-of-reach' && qdevice?.isConnected ? 'info' : 'warning',
    summary: interpolate(worst.summary, { nodes: worst.nodes }),
    text: lines.join('\n'),
  }
}
