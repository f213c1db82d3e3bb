/**
 * The `oncall maintenance` command, which starts, lists or ends maintenance windows. During a window, we send no alerts
 * for a node's expected events (such as going offline), or for the failures of one guest.
 *
 * - `oncall maintenance pve1 for:2h` starts a window for a node.
 * - `oncall maintenance guest:web1` mutes a guest.
 * - `oncall maintenance end:pve1` ends a window.
 * - Without arguments, it lists the open windows.
 *
 * A window only exists in Quorum. It is unrelated to Proxmox's maintenance mode, and moves no guests.
 */
import { z } from 'zod'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { answer, defineCommand, type Plan, type PlanContext, planAction } from '../../src/core/command.ts'
import { listAbsentNodes } from '../../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { findGuest, readResources, spellNodeName } from '../../src/core/guests/find.ts'
import { defineTexts } from '../../src/core/language.ts'
import { commandButton, type Field, optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { findDueMoment } from '../../src/core/values/due-moment.ts'
import { describeWindowEnd, nameWindowSubject } from '../../src/features/incidents/maintenance.ts'
import { type OncallMaintenanceWindow, openEndMs } from '../../src/features/incidents/oncall/oncall.ts'
import type { Guest, Resources } from '../../src/proxmox/port.ts'

/**
 * The duration for each choice of `for:`. With `until-back`, it is how long a node that is still online has to go off.
 */
const hoursByChoice = {
  '30m': 0.5,
  '1h': 1,
  '2h': 2,
  '4h': 4,
  '8h': 8,
  '24h': 24,
  '3d': 72,
  '7d': 168,
  'until-back': 24,
}
/** How far ahead `until:` may be. Nobody would remember a longer window by the time its guest or node fails. */
const maxDays = 31

const args = z.object({
  node: arg.node().optional(),
  for: arg.choice(['30m', '1h', '2h', '4h', '8h', '24h', '3d', '7d', 'until-back']).prefault('2h'),
  why: arg.text().optional(),
  end: arg.text().optional(),
  guest: arg.guest().optional(),
  until: arg.time().optional(),
})

const text = defineTexts({
  en: {
    summary: 'Start, list or end a maintenance window of a node, or mute a guest',
    act: 'Maintenance window',
    args: {
      node: 'Node under maintenance. Default: list the windows',
      for: 'Duration. until-back: for a node that is off on purpose',
      why: 'Reason, shown in the incidents of this window',
      end: 'Id, node or guest of the window to end now',
      guest: 'VM or container to mute',
      until: 'End time in place of a duration, such as tomorrow 08:00',
    },
    strings: {
      title: 'Maintenance window for node {node}',
      until: 'Until',
      opened: 'Maintenance window {id} for node {node} started',
      pages:
        'No alerts are sent when the node goes offline, is fenced or comes back. Lost quorum, guests in error and other nodes still alert.',
      onceOff: 'the node is back, if it goes off by {time}',
      onlyNodePages: 'It is the only node, so Quorum still alerts when it does not answer.',
      muting: 'Mute {guest}',
      muted: '{guest} is muted (maintenance window {id})',
      mutedPages:
        'Its failures are still shown, but alert nobody. One that lasts beyond the window alerts then. Its failed backups, its node and other guests still alert.',
      unmute: 'Unmute',
      list: 'Maintenance windows: {count}',
      none: 'No maintenance window. To start one: oncall maintenance NODE for:2h',
      id: 'Window',
      node: 'Node',
      guest: 'Guest',
      why: 'Reason',
      unmuting: 'Unmute {guest}',
      unmuted: '{guest} is no longer muted',
      ending: 'End maintenance window {id}',
      ended: 'Maintenance window {id} ended',
    },
    errors: {
      'unknown-window': { says: 'No maintenance window is open for {given}.', hint: 'oncall maintenance' },
      'no-such-node': { says: '{cluster} has no node {given}. Nodes: {nodes}.', hint: 'oncall maintenance {first}' },
      'until-back-for-guest': {
        says: 'Only the window of a node can last until it is back.',
        hint: 'oncall maintenance guest:{guest} for:7d',
      },
      'node-and-guest': {
        says: 'A window is for a node or for a guest, not for both.',
        hint: 'oncall maintenance guest:{guest}',
      },
      'bad-window-end': {
        says: 'A window cannot end at "{given}". Name a time of day within the next {days} days.',
        hint: 'Write it like `until:08:00`, `until:"tomorrow 08:00"` or `until:"in 3d"`.',
      },
    },
  },
  es: {
    summary: 'Iniciar, listar o terminar una ventana de mantenimiento de un nodo, o silenciar un guest',
    act: 'Ventana de mantenimiento',
    args: {
      node: 'Nodo en mantenimiento. Por defecto: listar las ventanas',
      for: 'Duración. hasta-volver: para un nodo apagado a propósito',
      why: 'Motivo, visible en los incidentes de esta ventana',
      end: 'Id, nodo o guest de la ventana que debe terminar ahora',
      guest: 'VM o contenedor que se silencia',
      until: 'Hora de fin en lugar de una duración, como mañana 08:00',
    },
    strings: {
      title: 'Ventana de mantenimiento para el nodo {node}',
      until: 'Hasta',
      opened: 'Ventana de mantenimiento {id} para el nodo {node} iniciada',
      pages:
        'No se envían alertas cuando el nodo queda fuera de línea, se aísla (fencing) o vuelve. La pérdida de quórum, los guests en error y los otros nodos sí alertan.',
      onceOff: 'que el nodo vuelva, si se apaga antes de {time}',
      onlyNodePages: 'Es el único nodo, así que Quorum sí alerta cuando no responde.',
      muting: 'Silenciar {guest}',
      muted: 'Alertas de {guest} silenciadas (ventana de mantenimiento {id})',
      mutedPages:
        'Sus fallas se siguen mostrando, pero no alertan a nadie. Una que dure más que la ventana alerta entonces. Sus respaldos fallidos, su nodo y los otros guests sí alertan.',
      unmute: 'Reactivar alertas',
      list: 'Ventanas de mantenimiento: {count}',
      none: 'No hay ventanas de mantenimiento. Para iniciar una: oncall maintenance NODE for:2h',
      id: 'Ventana',
      node: 'Nodo',
      guest: 'Guest',
      why: 'Motivo',
      unmuting: 'Reactivar las alertas de {guest}',
      unmuted: 'Alertas de {guest} reactivadas',
      ending: 'Terminar la ventana de mantenimiento {id}',
      ended: 'La ventana de mantenimiento {id} terminó',
    },
    errors: {
      'unknown-window': 'No hay una ventana de mantenimiento abierta para {given}.',
      'no-such-node': '{cluster} no tiene el nodo {given}. Nodos: {nodes}.',
      'until-back-for-guest': 'Solo la ventana de un nodo puede durar hasta que vuelva.',
      'node-and-guest': 'Una ventana es para un nodo o para un guest, no para ambos.',
      'bad-window-end': {
        says: 'Una ventana no puede terminar en «{given}». Indica una hora dentro de los próximos {days} días.',
        hint: 'Escríbela como `hasta:08:00`, `hasta:"mañana 08:00"` o `hasta:"en 3d"`.',
      },
    },
  },
})

type Context = PlanContext<z.output<typeof args>, typeof text.en>

export default defineCommand({
  aliases: { es: ['mantenimiento'] },
  role: 'operator',
  risk: 'changes',
  // A window doesn't change the cluster, so it never waits for other commands.
  waitsOnlyFor: [],
  permissions: [readPermissions.nodes, readPermissions.guests],
  args,
  positionals: ['node'],
  mainArguments: ['node', 'for', 'why'],
  text,
  phrases: {
    en: [
      'mute (|the alerts of) {node}',
      '(|start a) maintenance window (|{node})',
      '{node} maintenance {duration}',
      'maintenance {duration}',
      'show maintenance (|windows)?',
      'mute (|the alerts of) {guest}',
      '(|start a) maintenance window {guest}',
      '(stop the alerts|pause the alerts|stop paging) of {guest}',
      ['(unmute|unsilence) (|the alerts of) {guest}', 'end:{guest}'],
      ['(unmute|unsilence) (|the alerts of) {node}', 'end:{node}'],
      ['resume the alerts of {guest}', 'end:{guest}'],
      '(list|show|what is|which vms are) muted?',
    ],
    es: [
      'silenciar {node}',
      'ventana de mantenimiento {node}',
      'silenciar (|las alertas de) {guest}',
      ['quitar el silencio a {guest}', 'end:{guest}'],
      ['(reactivar|reactiva|reanudar) las alertas de {guest}', 'end:{guest}'],
      ['(desilenciar|desilencia|desmutear|desmutea) {guest}', 'end:{guest}'],
    ],
  },
  examples: [
    { input: 'oncall maintenance pve1 for:2h', answers: true },
    { input: 'oncall maintenance pve1 why:"new memory"', answers: true },
    { input: 'oncall maintenance guest:web1 until:"tomorrow 08:00"', answers: true },
    { input: 'oncall maintenance', answers: true },
    { input: 'oncall maintenance pve9', refuses: 'no-such-node' },
    { input: 'oncall maintenance pve1 guest:web1', refuses: 'node-and-guest' },
    { input: 'oncall maintenance guest:web1 until:tomorrow', refuses: 'bad-window-end' },
    { input: 'oncall maintenance guest:web1 for:until-back', refuses: 'until-back-for-guest' },
    { input: 'oncall maintenance end:w-0', refuses: 'unknown-window' },
  ],
  async plan(context) {
    const { args, services, cluster, proxmox, signal, userError } = context
    const now = services.oncall.now()
    const openWindows = (await services.oncall.windows()).filter(
      (window) => window.until > now && window.cluster === cluster,
    )
    if (args.end !== undefined) return planEnd(context, openWindows, args.end)

    if (args.guest !== undefined) {
      if (args.node !== undefined) throw userError('node-and-guest', { guest: args.guest })
      const { guests } = await readResources(proxmox, signal)
      return planMute(context, openWindows, findGuest(guests, args.guest, cluster))
    }
    if (args.node === undefined) return listWindows(context, openWindows)

    const resources = await proxmox.resources({ signal })
    const node = spellNodeName(resources.nodes, args.node)
    const nodes = resources.nodes.map(({ name }) => name)
    if (nodes.includes(node)) return planNodeWindow(context, node, resources)

    // The argument isn't a node, but the user may have typed a guest without `guest:`.
    if (resources.guests.some((guest) => isNamed(guest, node)))
      return planMute(context, openWindows, findGuest(resources.guests, node, cluster))
    throw userError('no-such-node', { cluster, given: node, nodes: nodes.join(', '), first: nodes[0] ?? '' })
  },
})

const explain = { shell: [], clicks: [] }

const isNamed = (guest: Guest, given: string): boolean =>
  [guest.name.toLowerCase(), String(guest.vmid), sidOf(guest)].includes(given.toLowerCase())

/** Lists the open windows. The column for muted guests is only there if there are any. */
function listWindows(
  { translate, caller, cluster, strings }: Context,
  openWindows: readonly OncallMaintenanceWindow[],
): Plan {
  const title = translate('list', { count: openWindows.length })
  if (openWindows.length === 0) return answer({ title, text: translate('none') })

  const hasGuests = openWindows.some(({ guest }) => guest !== undefined)
  const guestColumn = hasGuests ? [translate('guest')] : []
  const columns = [translate('id'), ...guestColumn, translate('node'), translate('until'), translate('why')]

  const rows = openWindows.map(({ id, node, guest, until, why = '' }) => {
    const guestCell = hasGuests ? [guest?.title ?? ''] : []
    return [id, ...guestCell, guest ? '' : (node ?? cluster), describeWindowEnd({ until }, caller, strings), why]
  })
  return answer({ title, table: { columns, rows } })
}

/** Builds a new window from the arguments, without its node or guest, along with the fields that describe it. */
function draftWindow({ args, services, caller, cluster, translate, userError }: Context) {
  const from = services.oncall.now()
  let until = from + hoursByChoice[args.for] * 3_600_000
  if (args.until !== undefined) {
    const end = findDueMoment(args.until, from, caller)
    if (end.kind !== 'due' || end.atMs - from > maxDays * 86_400_000)
      throw userError('bad-window-end', { given: args.until, days: maxDays })
    until = end.atMs
  }

  const fields: Field[] = [
    { name: translate('until'), value: timestampMarkup(until, caller) },
    ...optionalField(translate('why'), args.why),
  ]
  const window: Omit<OncallMaintenanceWindow, 'id'> = { cluster, why: args.why, from, until, by: caller.identity }
  return { window, fields }
}

function planNodeWindow(context: Context, node: string, { nodes }: Resources): Plan {
  const { args, translate, strings, services, caller } = context
  const { window, fields } = draftWindow(context)

  // With `until-back`, the window ends when the node returns. If the node is already off, there is no time limit.
  if (args.for === 'until-back' && args.until === undefined) {
    const isOff = listAbsentNodes(nodes).includes(node)
    window.endsOnReturn = true
    if (isOff) window.until = openEndMs

    const end = describeWindowEnd(window, caller, strings)
    fields[0] = { name: translate('until'), value: isOff ? end : translate('onceOff', { time: end }) }
  }

  return planAction({
    title: translate('title', { node }),
    fields,
    explain,
    // The window's ID is derived from `once`, the ID of this request, so a replay after a crash adds no second window.
    async act(once) {
      const { id } = await services.oncall.openWindow({ ...window, node }, once)
      const text = translate(hasSecondNode(nodes) ? 'pages' : 'onlyNodePages')
      return { state: 'ok', title: translate('opened', { node, id }), text, fields }
    },
  })
}

async function planMute(
  context: Context,
  openWindows: readonly OncallMaintenanceWindow[],
  guestToMute: Guest,
): Promise<Plan> {
  const { translate, services, proxmox, caller, signal } = context
  if (context.args.for === 'until-back') throw context.userError('until-back-for-guest', { guest: guestToMute.vmid })

  const { window, fields } = draftWindow(context)
  // Record the cluster's time, so that we can tell this guest from a later one that reuses its VMID.
  const seenAtSeconds = await proxmox.nodeTime('localhost', { signal })
  const guest = { sid: sidOf(guestToMute), title: guestTitle(guestToMute), seenAtSeconds }

  return planAction({
    title: translate('muting', { guest: guest.title }),
    fields,
    explain,
    async act(once) {
      const { id } = await services.oncall.openWindow({ ...window, guest }, once)
      // End the guest's earlier windows. One that lasts longer would make the end time in this reply wrong.
      const replaced = openWindows.filter((other) => other.guest?.sid === guest.sid && other.id !== id)
      for (const other of replaced) await services.oncall.endWindow(other.id, caller.identity)

      const title = translate('muted', { guest: guest.title, id })
      const actions = [commandButton(`oncall maintenance end:${id}`, translate('unmute'))]
      return { state: 'ok', title, text: translate('mutedPages'), fields, actions }
    },
  })
}

/**
 * Finds the open windows that match an ID, node or guest. An ID or node needs no Proxmox request, so that such a window
 * can be ended while the cluster isn't responding.
 */
async function findWindows(
  { proxmox, cluster, signal }: Context,
  openWindows: readonly OncallMaintenanceWindow[],
  given: string,
): Promise<OncallMaintenanceWindow[]> {
  const found = openWindows.filter(({ id, node }) => id === given || node?.toLowerCase() === given.toLowerCase())
  if (found.length > 0 || !openWindows.some(({ guest }) => guest !== undefined)) return found

  const { guests } = await readResources(proxmox, signal)
  if (!guests.some((guest) => isNamed(guest, given))) return []

  const sid = sidOf(findGuest(guests, given, cluster))
  return openWindows.filter(({ guest }) => guest?.sid === sid)
}

async function planEnd(
  context: Context,
  openWindows: readonly OncallMaintenanceWindow[],
  given: string,
): Promise<Plan> {
  const { translate, services, caller, userError } = context
  const windows = await findWindows(context, openWindows, given)
  const [first] = windows
  if (!first) throw userError('unknown-window', { given })

  const id = windows.map((window) => window.id).join(', ')
  const subject = nameWindowSubject(first)
  return planAction({
    title: first.guest ? translate('unmuting', { guest: subject }) : translate('ending', { id }),
    fields: [first.guest ? { name: translate('id'), value: id } : { name: translate('node'), value: subject }],
    explain,
    async act() {
      const results = await Promise.all(windows.map((window) => services.oncall.endWindow(window.id, caller.identity)))
      if (!results.includes('ended')) throw userError('unknown-window', { given })
      return { state: 'ok', title: first.guest ? translate('unmuted', { guest: subject }) : translate('ended', { id }) }
    },
  })
}
