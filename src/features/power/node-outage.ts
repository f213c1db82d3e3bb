/**
 * Predicts the outage of one node for `node shutdown` and `node reboot`. After a shutdown, it also waits for the node
 * to be off and for HA to recover its guests. These functions only read, so they are safe to repeat after a crash.
 */
import { reducesCopies } from '../../cluster/ceph/loss.ts'
import { readConditions } from '../../cluster/guests/guest-states.ts'
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { readNodeStop } from '../../cluster/ha/node-stop.ts'
import { askNode, isOnlyWayIn, waitForPowerOff } from '../../cluster/hosts/node-probe.ts'
import { isAlive, judgeLiveness, type Liveness } from '../../core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../core/evidence/second-node.ts'
import type { ExpectedChange } from '../../core/expected.ts'
import { observe, type Reason, unobserved } from '../../core/observed.ts'
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import type { RunContext, WorkerStrings } from '../../core/worker.ts'
import { expectNodeLoss } from '../incidents/separate-expected.ts'

/** How much longer than predicted HA may take to recover the guests. */
const recoverySlackSeconds = 60
/** How long the node may keep responding after it has left the cluster. Corosync is among the last services to stop. */
const silentTimeoutMs = 120_000

/** The stored result of the `predict` step of `node-power`. */
export interface OutagePrediction {
  /** The cluster events that the outage will cause, which shouldn't raise an alert. */
  changes: ExpectedChange[]
  /** Whether we lose all access to the cluster while this node is down. */
  isOnlyWayIn: boolean
  /** Whether to check that Ceph can do without the node before taking it down. */
  needsCephCheck: boolean
  /** Whether Ceph loses copies of data with this node. A reboot then sets `noout`, so that Ceph doesn't rebalance. */
  stopsOsds: boolean
  /** The guests that HA should restart elsewhere. Empty for a reboot, or if we won't be able to see the cluster. */
  recovering: RecoveringGuest[]
  /** How long to wait for those guests: their longest predicted downtime, plus some slack. */
  recoveryMs: number
}

/** Predicts what taking the node down will cause, such as cluster events, HA recoveries and stopped Ceph OSDs. */
export async function predictImpact(
  proxmox: ProxmoxWriterPort,
  { node, action }: { node: string; action: 'shutdown' | 'reboot' },
  signal: AbortSignal,
): Promise<OutagePrediction> {
  const [{ snapshot, impact, cephLoss }, isOnlyWay] = await Promise.all([
    readNodeStop(proxmox, { node, kind: action }, signal),
    isOnlyWayIn(proxmox, node, signal),
  ])

  const staysOff = action === 'shutdown'
  const recovering = impact.predictions.filter(({ outcome }) => outcome === 'moves')
  return {
    changes: expectNodeLoss(impact, { staysOff, isOnlyWayIn: isOnlyWay }),
    isOnlyWayIn: isOnlyWay,
    needsCephCheck: cephLoss.verdict !== 'no-ceph' && hasSecondNode(snapshot.status.members),
    stopsOsds: reducesCopies(cephLoss),
    recovering: isOnlyWay || !staysOff ? [] : recovering.map(({ sid, name }) => ({ sid, name })),
    recoveryMs: (impact.down.to + recoverySlackSeconds) * 1000,
  }
}

type WaitContext = Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'powerDevices' | 'pollUntil'>

/**
 * Waits until the node stops responding and its BMC, if any, reports it off. Returns `has-power` if it stays on.
 * Leaving the cluster doesn't prove that a node is off, since it may only have lost its cluster network.
 */
export async function waitUntilOff(context: WaitContext, node: string): Promise<Liveness | 'has-power'> {
  // This request lets the client find out which API endpoint belongs to the node.
  await context.proxmox.otherStatuses([node], { wait: 'probe' })

  const checkSilence = async () => {
    const answer = await askNode(context.proxmox, node, { onlyNode: node, wait: 'probe' })
    return isAlive(judgeLiveness(answer)) ? undefined : 'silent'
  }
  const silence = await context.pollUntil(checkSilence, { intervalMs: 1000, timeoutMs: silentTimeoutMs })
  return silence ? waitForPowerOff(context, node) : 'has-power'
}

export interface RecoveringGuest {
  sid: string
  name: string
  /** Why the guest's state couldn't be read, if it couldn't. */
  unread?: Reason
}

/**
 * Waits for the guests to be working on other nodes, and returns those that aren't by the timeout. We check the guests
 * themselves, because HA reports `started` too early.
 */
export async function waitForRecovery(
  { proxmox, pollUntil }: WaitContext,
  node: string,
  { recovering, recoveryMs }: { recovering: RecoveringGuest[]; recoveryMs: number },
): Promise<RecoveringGuest[]> {
  if (recovering.length === 0) return []

  const vmids = recovering.map(({ sid }) => vmidOfSid(sid))
  let pending = recovering
  const checkRecovered = async () => {
    const guests = await observe(readConditions(proxmox, vmids))
    pending = recovering.flatMap((guest) => {
      if (!guests.isKnown) return [{ ...guest, unread: guests.reason }]

      const current = guests.value.get(vmidOfSid(guest.sid))
      if (!current || current.node === node) return [guest]
      if (current.condition === 'unknown') return [{ ...guest, unread: unobserved('no-answer').reason }]
      return current.condition === 'works' ? [] : [guest]
    })
    return pending.length === 0 ? 'recovered' : undefined
  }
  await pollUntil(checkRecovered, { intervalMs: 2000, timeoutMs: recoveryMs })
  return pending
}
