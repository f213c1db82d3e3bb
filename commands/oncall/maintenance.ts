/**
 * Starts, lists or ends maintenance windows. During a window, expected events of the node send no alerts.
 *
 * The window exists only in Quorum. It is unrelated to the maintenance mode of Proxmox, and moves no guests.
 */
import { z } from 'zod'
import { answer, defineCommand, planAction } from '../../src/core/command.ts'
import { spellNodeName } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'

const hoursByChoice = { '30m': 0.5, '1h': 1, '2h': 2, '4h': 4, '8h': 8, '24h': 24 }

export default defineCommand({
  aliases: { es: ['mantenimiento'] },
  role: 'operator',
  risk: 'changes',
  permissions: [readPermissions.nodes, readPermissions.guests],
  args: z.object({
    node: arg.node().optional(),
    for: arg.choice(['30m', '1h', '2h', '4h', '8h', '24h']).prefault('2h'),
    why: arg.text().optional(),
    end: arg.text().optional(),
  }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Start, list or end a maintenance window of a node',
      args: {
        node: 'Node under maintenance. Default: list the windows',
        for: 'Duration',
        why: 'Reason, shown in the incidents of this window',
        end: 'Id of the window to end now',
      },
      strings: {
        title: 'Maintenance window for node {node}',
        until: 'Until',
        opened: 'Maintenance window {id} for node {node} started',
        pages:
          'No alerts are sent when the node goes offline, is fenced or comes back. Lost quorum, guests in error and other nodes still alert.',
        list: 'Maintenance windows: {count}',
        none: 'No maintenance window. To start one: oncall maintenance NODE for:2h',
        id: 'Window',
        node: 'Node',
        why: 'Reason',
        ending: 'End maintenance window {id}',
        ended: 'Maintenance window {id} ended',
      },
      errors: {
        'unknown-window': { says: 'Unknown maintenance window: {given}.', hint: 'oncall maintenance' },
        'no-such-node': { says: '{cluster} has no node {given}. Nodes: {nodes}.', hint: 'oncall maintenance {first}' },
      },
    },
    es: {
      summary: 'Iniciar, listar o terminar una ventana de mantenimiento de un nodo',
      args: {
        node: 'Nodo en mantenimiento. Por defecto: listar las ventanas',
        for: 'Duración',
        why: 'Motivo, visible en los incidentes de esta ventana',
        end: 'Id de la ventana que debe terminar ahora',
      },
      strings: {
        title: 'Ventana de mantenimiento para el nodo {node}',
        until: 'Hasta',
        opened: 'Ventana de mantenimiento {id} para el nodo {node} iniciada',
        pages:
          'No se envían alertas cuando el nodo queda fuera de línea, se aísla (fencing) o vuelve. La pérdida de quórum, los guests en error y los otros nodos sí alertan.',
        list: 'Ventanas de mantenimiento: {count}',
        none: 'No hay ventanas de mantenimiento. Para iniciar una: oncall maintenance NODE for:2h',
        id: 'Ventana',
        node: 'Nodo',
        why: 'Motivo',
        ending: 'Terminar la ventana de mantenimiento {id}',
        ended: 'La ventana de mantenimiento {id} terminó',
      },
      errors: {
        'unknown-window': { says: 'Ventana de mantenimiento desconocida: {given}.', hint: 'oncall maintenance' },
        'no-such-node': {
          says: '{cluster} no tiene el nodo {given}. Nodos: {nodes}.',
          hint: 'oncall maintenance {first}',
        },
      },
    },
  },
  phrases: {
    en: [
      'mute (|the alerts of) {node}',
      '(|start a) maintenance window (|{node})',
      '{node} maintenance {duration}',
      'maintenance {duration}',
      'show maintenance (|windows)?',
    ],
    es: ['silenciar {node}', 'ventana de mantenimiento {node}'],
  },
  examples: [
    { input: 'oncall maintenance pve1 for:2h', answers: true },
    { input: 'oncall maintenance pve1 why:"new memory"', answers: true },
    { input: 'oncall maintenance', answers: true },
    { input: 'oncall maintenance pve9', refuses: 'no-such-node' },
    { input: 'oncall maintenance end:w-0', refuses: 'unknown-window' },
  ],
  async plan({ args, caller, translate, services: { oncall }, cluster, proxmox, signal, userError }) {
    const from = oncall.now()
    const formatTime = (at: number) => timestampMarkup(at, caller)
    const windows = await oncall.windows()
    const open = windows.filter((window) => window.until > from && window.cluster === cluster)
    const explain = { shell: [], clicks: [] }
    const { end, why } = args

    if (end !== undefined) {
      const window = open.find(({ id }) => id === end)
      if (!window) throw userError('unknown-window', { given: end })
      return planAction({
        title: translate('ending', { id: end }),
        fields: [{ name: translate('node'), value: window.node ?? cluster }],
        explain,
        async act() {
          const result = await oncall.endWindow(end, caller.identity)
          if (result === 'not-open') throw userError('unknown-window', { given: end })
          return { state: 'ok', title: translate('ended', { id: end }) }
        },
      })
    }

    if (args.node === undefined) {
      const title = translate('list', { count: open.length })
      if (open.length === 0) return answer({ title, text: translate('none') })
      const rows = open.map((window) => [window.id, window.node ?? cluster, formatTime(window.until), window.why ?? ''])
      return answer({
        title,
        table: { columns: [translate('id'), translate('node'), translate('until'), translate('why')], rows },
      })
    }

    const resources = await proxmox.resources({ signal })
    const node = spellNodeName(resources.nodes, args.node)
    const nodes = resources.nodes.map(({ name }) => name)
    if (!nodes.includes(node)) {
      throw userError('no-such-node', { cluster, given: node, nodes: nodes.join(', '), first: nodes[0] ?? '' })
    }

    const until = from + hoursByChoice[args.for] * 3_600_000
    const fields = [{ name: translate('until'), value: formatTime(until) }]
    if (why !== undefined) fields.push({ name: translate('why'), value: why })
    return planAction({
      title: translate('title', { node }),
      fields,
      explain,
      async act(once) {
        const { id } = await oncall.openWindow({ cluster, node, why, from, until, by: caller.identity }, once)
        return { state: 'ok', title: translate('opened', { node, id }), text: translate('pages'), fields }
      },
    })
  },
})
