/**
 * Writes the log lines that a real node would show when the cluster's membership changes. They come from corosync
 * (which tracks the members by passing a token between them), its network transport knet, and pmxcfs (the shared file
 * system at `/etc/pve`).
 *
 * A node that shuts down announces that it is leaving, while a node that fails is detected through a lost token. So the
 * logs of the remaining nodes show which of the two happened.
 *
 * The simulator changes the membership in a single step. The timeout messages that would precede the change are
 * therefore written at the same moment, with backdated timestamps.
 */
import {
  clusterNodes,
  isQuorate,
  isRunning,
  type NodeContext,
  type SimCluster,
  type SimNode,
  seesOnline,
} from '../model/model.ts'
import { daemonPid, type LogMessage, writeLog } from './journal.ts'
import { datedAt } from './system-messages.ts'

/** The cluster as one node sees it. */
interface View {
  members: SimNode[]
  isQuorate: boolean
}

/** How many seconds before the membership change each message is dated. */
const BACKDATE_SECONDS = { link: 6, tokenWarning: 5, tokenLoss: 4 }

/** Runs `change`, which alters the membership of `node`. Then logs on each running node what changed from its view. */
export function logMembershipChange(sim: SimCluster, node: SimNode, change: () => void): void {
  const viewers = clusterNodes(sim, node).filter(isRunning)
  const viewsBefore = viewers.map((viewer) => readView(sim, viewer))
  change()

  for (const [index, viewer] of viewers.entries()) {
    logNewView({ sim, node: viewer }, viewsBefore[index]!, readView(sim, viewer))
  }
}

const readView = (sim: SimCluster, viewer: SimNode): View => ({
  members: clusterNodes(sim, viewer).filter((other) => seesOnline(viewer, other)),
  isQuorate: isQuorate(sim, viewer),
})

function logNewView(place: NodeContext, before: View, after: View): void {
  const left = before.members.filter((member) => !after.members.includes(member))
  const joined = after.members.filter((member) => !before.members.includes(member))
  if (left.length === 0 && joined.length === 0) return

  const signedOff = left.filter(({ offBy }) => offBy === 'shutdown')
  const failed = left.filter(({ offBy }) => offBy !== 'shutdown')
  const messages = joined.flatMap(linkUp)
  if (failed.length > 0) messages.push(...tokenLoss(place, failed))
  for (const { nodeid } of signedOff) messages.push(corosync('CFG', `Node ${nodeid} was shut down by sysadmin`))

  messages.push(corosync('QUORUM', listMembers('Sync members', after.members)))
  if (joined.length > 0) messages.push(corosync('QUORUM', listMembers('Sync joined', joined)))
  if (left.length > 0) messages.push(corosync('QUORUM', listMembers('Sync left', left)))
  messages.push(newMembership(place, after.members, joined, left))
  if (failed.length > 0) messages.push(corosync('TOTEM', `Failed to receive the leave message. failed: ${ids(failed)}`))

  messages.push(...quorumMessages(before, after), ...signedOff.flatMap(linkDown))
  writeLog(place, messages)
}

const corosync = (subsystem: string, text: string): LogMessage => ({
  program: 'corosync',
  text: `  [${subsystem.padEnd(6)}] ${text}`,
})

const ids = (nodes: SimNode[]): string => nodes.map(({ nodeid }) => nodeid).join(' ')

const listMembers = (label: string, nodes: SimNode[]): string => `${label}[${nodes.length}]: ${ids(nodes)}`

const bestLink = ({ nodeid }: SimNode): LogMessage =>
  corosync('KNET', `host: host: ${nodeid} (passive) best link: 0 (pri: 1)`)

const linkUp = (host: SimNode): LogMessage[] => [
  corosync('KNET', `rx: host: ${host.nodeid} link: 0 is up`),
  bestLink(host),
]

const linkDown = (host: SimNode): LogMessage[] => [
  corosync('KNET', `link: host: ${host.nodeid} link: 0 is down`),
  bestLink(host),
  corosync('KNET', `host: host: ${host.nodeid} has no active links`),
]

/** Builds the messages about a lost token. They are the same whether a node has lost its power or its network. */
function tokenLoss({ sim, node }: NodeContext, failed: SimNode[]): LogMessage[] {
  const now = sim.clock.now()
  // Corosync's token timeout is 3 s, plus 650 ms for each node beyond the second.
  const tokenMs = 3000 + 650 * Math.max(0, clusterNodes(sim, node).length - 2)
  const timeouts = `token timed out (${tokenMs}ms), waiting ${Math.round(tokenMs * 1.2)}ms for consensus.`
  const warning = corosync('TOTEM', `Token has not been received in ${Math.floor(tokenMs * 0.75)} ms`)
  const loss = corosync('TOTEM', `A processor failed, forming new configuration: ${timeouts}`)

  return [
    ...datedAt(now - BACKDATE_SECONDS.link, failed.flatMap(linkDown)),
    { ...warning, time: now - BACKDATE_SECONDS.tokenWarning },
    { ...loss, time: now - BACKDATE_SECONDS.tokenLoss },
  ]
}

function newMembership({ sim }: NodeContext, members: SimNode[], joined: SimNode[], left: SimNode[]): LogMessage {
  // Real corosync increments this number for each membership. We derive it from the time instead.
  const ringNumber = Math.floor(sim.clock.now()) % 0x10000
  let text = `A new membership (${members[0]?.nodeid}.${ringNumber.toString(16)}) was formed. Members`
  if (joined.length > 0) text += ` joined: ${ids(joined)}`
  if (left.length > 0) text += ` left: ${ids(left)}`
  return corosync('TOTEM', text)
}

function quorumMessages(before: View, after: View): LogMessage[] {
  const processes = after.members.map(({ nodeid }) => `${nodeid}/${daemonPid('pmxcfs')}`).join(', ')
  const messages: LogMessage[] = [{ program: 'pmxcfs', text: `[dcdb] notice: members: ${processes}` }]

  if (before.isQuorate && !after.isQuorate) {
    messages.push(
      corosync('QUORUM', 'This node is within the non-primary component and will NOT provide any services.'),
    )
    messages.push({ program: 'pmxcfs', text: '[status] notice: node lost quorum' })
  }
  if (!before.isQuorate && after.isQuorate) {
    messages.push(corosync('QUORUM', 'This node is within the primary component and will provide service.'))
    messages.push({ program: 'pmxcfs', text: '[status] notice: node has quorum' })
  }

  messages.push(corosync('QUORUM', listMembers('Members', after.members)))
  messages.push(corosync('MAIN', 'Completed service synchronization, ready to provide service.'))
  return messages
}
