/**
 * Refuses to take a node down if HA could then reset another one.
 *
 * A node's HA service (LRM) only feeds its watchdog while the node has quorum. After a minute without that, the
 * watchdog resets the node, which kills all its guests.
 */
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import type { Language } from '../../../core/language.ts'
import { describeReason } from '../../../core/observed.ts'
import type { HaEntry } from '../../../proxmox/port.ts'
import { findArming } from '../../ha/arming.ts'
import { findQuorumObjections } from '../../ha/node-stop.ts'
import { describeQdevice } from '../../hosts/describe-qdevice.ts'
import type { StopSituation } from './situation.ts'
import { nodeGuardError } from './texts.ts'

/** The HA states in which a service doesn't count as active. Any other state keeps the node's watchdog open. */
const inactiveStates = ['stopped', 'freeze', 'error']

export const hasActiveService = (entries: readonly HaEntry[], node: string): boolean =>
  entries.some(
    (entry) => entry.node === node && entry.crmState !== undefined && !inactiveStates.includes(entry.crmState),
  )

/** Returns those of `nodes` that may reset if they stay on without quorum. */
export function listArmedNodes(entries: readonly HaEntry[], nodes: readonly string[]): string[] {
  if (findArming(entries).state === 'disarmed') return []

  // Count LRMs that aren't idle too, because an LRM keeps its watchdog open for ten minutes after its last service.
  const busyLrms = entries.filter(({ type, status }) => type === 'lrm' && !status?.includes('(idle'))
  return nodes.filter((node) => hasActiveService(entries, node) || busyLrms.some((lrm) => lrm.node === node))
}

/** Returns the other nodes that HA would reset, or for which we can't rule that out. */
function listEndangeredNodes({ node, voters, entries, action }: StopSituation): string[] {
  const upNodes = listUpNodes(voters.members)
  // If quorum or the node is already gone, taking the node down changes nothing for the others.
  if (!voters.quorate || !upNodes.includes(node)) return []
  if (findQuorumObjections(node, voters).length === 0) return []

  const otherNodes = upNodes.filter((name) => name !== node)
  // A guest that HA migrates away during the shutdown opens the watchdog of whichever node receives it.
  const handsOverGuests = action === 'migrate' && listArmedNodes(entries, [node]).length > 0
  return handsOverGuests ? otherNodes : listArmedNodes(entries, otherNodes)
}

/**
 * @param purpose `update` chooses the advice for `node update`, which can't move guests while HA is disarmed
 * @throws UserError `resets-other-node` or `node-votes-unread`
 */
export function refuseResets(situation: StopSituation, language: Language, purpose: 'stop' | 'update' = 'stop'): void {
  const endangered = listEndangeredNodes(situation)
  if (endangered.length === 0) return

  const { node, entries, policy, voters } = situation
  const nodes = endangered.join(', ')
  if (voters.unread)
    throw nodeGuardError('node-votes-unread', { node, nodes, reason: describeReason(voters.unread, language) })

  // Under these two policies, a node that shuts down waits for HA, and so waits forever if HA is disarmed.
  const needsArmedHa = policy === 'freeze' || policy === 'migrate'
  const canDisarm = findArming(entries).state !== 'unknown' && !needsArmedHa

  let textCode = canDisarm ? 'resets-unless-disarmed' : undefined
  if (purpose === 'update') textCode = 'resets-during-update'
  // If the QDevice's vote is missing or unknown, repairing that is the best way out.
  const qdeviceNote = describeQdevice(voters.qdevice, language)
  const qdevice = qdeviceNote ? `\n${qdeviceNote.text}` : ''
  throw nodeGuardError('resets-other-node', { node, nodes, qdevice, textCode })
}
