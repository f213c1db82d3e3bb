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
import { commandButton, type Field, optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { findDueMoment } from '../../src/core/values/due-moment.ts'
import { describeWindowEnd, nameWindowSubject } from '../../src/features/incidents/maintenance.ts'
import { type OncallMaintenanceWindow, openEndMs } from '../../src/features/incidents/oncall/oncall.ts'
import type { Guest, Resources } from '../../src/proxmox/port.ts'
import { examples, phrases, text } from './maintenance.text.ts'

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

type Context = PlanContext<z.output<typeof args>, typeof text.en>

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // A window doesn't change the cluster, so it never waits for other commands.
  waitsForCommands: { only: [] },
  permissions: [readPermissions.nodes, readPermissions.guests],
  args,
  positionals: ['node'],
  mainArguments: ['node', 'for', 'why'],
  text,
  phrases,
  examples,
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
