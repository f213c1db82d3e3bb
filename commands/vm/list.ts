/**
 * The `vm list` command, which lists a cluster's VMs with their node and state, and counts them by state in the title.
 * As `ct list`, it lists the containers instead. A single request returns all guests.
 */
import { z } from 'zod'
import { guestMemoryCell, guestStateCell, haTone } from '../../src/cluster/guests/describe-guest.ts'
import { matchesFilters, refuseHiddenPool } from '../../src/cluster/guests/selection.ts'
import { isGuestBroken, isTroubled } from '../../src/cluster/guests/troubles.ts'
import { rowButtons } from '../../src/core/cards/row-buttons.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { type GuestCondition, isSwitchedOff, judgeGuest } from '../../src/core/evidence/guest-condition.ts'
import { listUpNodes } from '../../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { findAnyNode, readResources } from '../../src/core/guests/find.ts'
import { formButton } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { isRoleAtLeast } from '../../src/core/roles.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import { formatDuration } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Guest } from '../../src/proxmox/port.ts'
import { examples, phrases, text } from './list.text.ts'

const maxRows = 500
/** The conditions that `running:true` matches. */
const runningConditions: readonly GuestCondition[] = ['works', 'paused', 'starting', 'busy', 'in-backup']
/** The categories by which the title counts guests, in the order shown. Each is also the key of its text. */
const groupsInTitle = [
  'frozen',
  'broken',
  'running',
  'stoppedVms',
  'stoppedContainers',
  'paused',
  'starting',
  'busy',
  'inBackup',
  'unknown',
  'templates',
] as const

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  // A user whose role is limited to resource pools only sees the guests in those pools.
  pools: 'shown',
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({
    node: arg.node().optional(),
    tag: arg.tag().optional(),
    pool: arg.pool().optional(),
    running: arg.boolean().optional(),
    ha: arg.boolean().optional(),
    template: arg.boolean().optional(),
  }),
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, caller, path, signal }) {
    const { labels } = strings
    const { guests, nodes } = await readResources(proxmox, signal)
    const node = args.node === undefined ? undefined : findAnyNode(nodes, args.node, cluster).name
    // Fail if the pool only looks empty because our API token can't see pools.
    await refuseHiddenPool({ proxmox, signal }, guests, args.pool)

    // Proxmox keeps reporting the last known state of an offline node's guests, so show those as unknown.
    const online = new Set(listUpNodes(nodes))
    const kind = path.startsWith('ct') ? 'lxc' : 'qemu'
    const listed = guests
      .map((guest) => (online.has(guest.node) ? guest : { ...guest, status: 'unknown' as const }))
      .filter((guest) => guest.kind === kind)
      .filter((guest) => matchesFilters(guest, { ...args, node }))
      .filter(
        (guest) => args.running !== true || (runningConditions.includes(judgeGuest(guest)) && !isSwitchedOff(guest)),
      )
      .filter((guest) => args.running !== false || isSwitchedOff(guest))
      .filter((guest) => args.template === undefined || guest.template === args.template)
      .filter((guest) => args.ha === undefined || (!guest.template && isProtectedByHa(guest) === args.ha))

    const ha = args.ha === undefined ? '' : translate(args.ha ? 'withHa' : 'withoutHa')
    const title = args.template
      ? translate('onlyTemplates', { cluster, count: listed.length })
      : translate(kind === 'qemu' ? 'vms' : 'containers', { cluster, ha, count: listed.length })

    const card: Answer = { title }
    // Offer operators the likely next step: creating a VM from a template, or adding a guest to HA.
    const mayChange = isRoleAtLeast(caller.role, 'operator')
    const unmanaged = listed.filter(({ haState }) => haState === undefined)
    if (mayChange && args.template && kind === 'qemu') {
      card.actions = rowButtons(
        listed.map(({ vmid, name }) => ({
          line: `vm create template:${vmid}`,
          label: translate('fromTemplate', { name }),
        })),
        { line: 'vm create', label: translate('newVm') },
      )
    } else if (mayChange && args.ha === false && unmanaged.length > 0 && hasSecondNode(nodes)) {
      // The list doesn't show which guests are suitable for HA, so offer one general button rather than one per guest.
      card.actions = [formButton('ha add', translate('protectOne'))]
    }

    const isFiltered = Object.values(args).some((value) => value !== undefined)
    if (listed.length === 0) {
      const text = isFiltered ? translate('noMatch', { path }) : translate(kind === 'qemu' ? 'noVms' : 'noContainers')
      return answer({ ...card, text })
    }

    // Count the guests by state, for a title such as "5 VMs in lab: 4 running, 1 stopped".
    const groups = listed.map(findTitleGroup)
    const counts = groupsInTitle
      .map((group) => ({ group, count: groups.filter((other) => other === group).length }))
      .filter(({ count }) => count > 0)
      .map(({ group, count }) => translate(group, { count }))

    if (!args.template) card.title = `${title}: ${counts.join(', ')}`
    card.state = groups.includes('unknown') || listed.some(isTroubled) ? 'warning' : 'info'
    if (listed.length > maxRows) card.text = translate('more', { count: maxRows })
    card.table = tableOf(
      [labels.name, labels.status, labels.node, 'VMID', labels.cpu, labels.memory, labels.uptime, 'HA'],
      listed.slice(0, maxRows).map((guest) => buildRow(guest, strings)),
    )
    return answer(card)
  },
})

/**
 * Returns whether HA would restart the guest. It wouldn't for an `ignored` or `disabled` one, although it lists them.
 */
const isProtectedByHa = ({ haState }: Guest): boolean =>
  haState !== undefined && haState !== 'ignored' && haState !== 'disabled'

function findTitleGroup(guest: Guest): (typeof groupsInTitle)[number] {
  const { kind, template } = guest
  if (template) return 'templates'

  const condition = judgeGuest(guest)
  if (condition === 'in-backup') return 'inBackup'
  if (condition === 'works') return 'running'
  if (condition === 'stopped') return kind === 'qemu' ? 'stoppedVms' : 'stoppedContainers'
  if (condition === 'frozen' || condition === 'starting' || condition === 'paused' || condition === 'busy')
    return condition
  return isGuestBroken(condition) ? 'broken' : 'unknown'
}

function buildRow(guest: Guest, strings: Strings): (string | Cell)[] {
  return [
    guest.name,
    guestStateCell(guest, strings),
    guest.node,
    String(guest.vmid),
    // Proxmox doesn't report sizes yet for a guest that was created seconds ago.
    guest.cpus === 0 ? '' : String(guest.cpus),
    guestMemoryCell(guest),
    isSwitchedOff(guest) || guest.status === 'unknown' ? '' : formatDuration(guest.uptime),
    haCell(guest, strings),
  ]
}

function haCell({ haState, status }: Guest, strings: Strings): Cell {
  if (haState === undefined) return { text: '' }
  // HA keeps listing a guest as started for minutes after its node has failed.
  if (haState === 'started' && status === 'unknown') return { text: strings.common.unknown }
  return haTone(haState) === 'bad' ? { text: haState, tone: 'bad' } : { text: haState }
}
