/**
 * Checks Quorum's HA predictions against recorded decisions of Proxmox's own HA manager.
 *
 * A record has the cluster's state before and after an event, such as a node losing power. We convert the state before
 * into the API responses that Quorum would have read, predict the outcome, and compare it with the state after.
 */
import type { HaSnapshot } from '../../../src/cluster/guests/ha-state.ts'
import { sidOf, vmidOfSid } from '../../../src/cluster/guests/ha-state.ts'
import { type ClusterModel, modelHa, modelUnreadGuest } from '../../../src/cluster/ha/cluster-model.ts'
import { type LossKind, type Prediction, predictNodeLoss } from '../../../src/cluster/ha/prediction/impact.ts'
import { predictGuests } from '../../../src/cluster/ha/prediction/predict-guests.ts'
import { settleCluster } from '../../../src/cluster/ha/prediction/settle.ts'
import type { Guest, Node } from '../../../src/proxmox/port.ts'
import { HaStatusReply, ManagerStatusReply } from '../../../src/proxmox/replies/ha.ts'
import { HaGroupsReply, HaResourcesReply, HaRulesReply } from '../../../src/proxmox/replies/ha-config.ts'
import type { HaRecord } from '../../proxmox/ha-records.ts'

function readSnapshot(record: HaRecord): HaSnapshot {
  const { resources, rules = [], groups = [] } = record.changed ?? record
  // HA manager 4.0.7 has groups, which the later version replaced with rules.
  const hasRules = record.ha !== '4.0.7'
  const services = Object.entries(record.before)
  const guests = [...services, ...Object.entries(record.others ?? {})].map(([sid, { node, running }]) => ({
    vmid: vmidOfSid(sid),
    kind: sid.startsWith('ct:') ? 'lxc' : 'qemu',
    name: sid,
    node,
    status: running ? 'running' : 'stopped',
    maxMemory: 0,
  }))

  const entries = [
    { id: 'quorum', type: 'quorum', node: record.master, quorate: 1 },
    { id: 'master', type: 'master', node: record.master, status: `${record.master} (active, now)` },
    ...(hasRules ? [{ id: 'fencing', type: 'fencing', 'armed-state': 'armed' }] : []),
    ...services.map(([sid, { node, state }]) => ({ id: sid, type: 'service', sid, node, state, crm_state: state })),
  ]
  return {
    nodes: record.nodes.map((name) => ({ name, status: name === record.off ? 'offline' : 'online' }) as Node),
    guests: guests as Guest[],
    storages: [],
    entries: HaStatusReply.parse(entries),
    manager: ManagerStatusReply.parse({
      quorum: { node: record.master, quorate: 1 },
      manager_status: { master_node: record.master, node_status: record.node_status, service_status: record.before },
      lrm_status: record.lrm,
    }),
    managed: HaResourcesReply.parse(Object.entries(resources).map(([sid, keys]) => ({ sid, ...keys }))),
    ...(hasRules ? { rules: HaRulesReply.parse(rules) } : { groups: HaGroupsReply.parse(groups) }),
  }
}

/** Builds Quorum's cluster model from a record. A recorded start failure is modelled as a missing network bridge. */
export function modelRecord(record: HaRecord): ClusterModel {
  const model = modelHa(readSnapshot(record), (guest) => {
    const nodes = record.broken?.[sidOf(guest)]?.join(', ')
    const values = { key: 'net0', storage: 'vmbr1', nodes: nodes ?? '' }
    return { ...modelUnreadGuest(guest), startBlockers: nodes ? [{ code: 'ha-bridge', values }] : [] }
  })
  const votes = record.nodes.map((name) => ({ name, votes: 1 }))
  return { ...model, votes, scheduler: 'basic', policy: record.policy ?? 'conditional' }
}

const kindByEvent: Record<string, LossKind> = { shutdown: 'shutdown', reboot: 'reboot', maintenance: 'migrate' }

/** Predicts what the recorded event does to its node's HA guests. A node in maintenance mode keeps its vote. */
export function predictRecord(record: HaRecord, model: ClusterModel): Prediction[] {
  const loss = { node: record.fails!, kind: kindByEvent[record.event ?? ''] ?? 'power' }
  const predictions =
    record.event === 'maintenance'
      ? predictGuests(model, { ...loss, quorum: 'kept' })
      : predictNodeLoss(model, loss).predictions
  return predictions.filter(({ sid }) => sid in record.before)
}

/**
 * Describes each difference between the prediction and the record, in a guest's node, state or failback, or in whether
 * the shutdown hangs.
 */
export function findDisagreements(record: HaRecord): string[] {
  const model = modelRecord(record)
  const compare = (sid: string, predicted: string, recorded: string) =>
    predicted === recorded ? [] : [`${record.id} ${sid}: predicted ${predicted}, recorded ${recorded}`]

  if (record.event === 'change') {
    const guests = settleCluster(model).guests.filter(({ sid }) => sid in record.after)
    return guests.flatMap(({ sid, node }) => compare(sid, node, record.after[sid]!.node))
  }

  const predictions = predictRecord(record, model)
  const isShutdownBlocked = record.event !== 'maintenance' && predictions.some(({ blocksShutdown }) => blocksShutdown)
  const differences = compare('shutdown', `hangs: ${isShutdownBlocked}`, `hangs: ${record.hangs ?? false}`)

  for (const { sid, from, outcome, to, home } of predictions) {
    const after = record.after[sid]!

    if (outcome === 'off') {
      differences.push(...compare(sid, `stopped on ${to ?? from}`, `stopped on ${after.node}`))
    } else if (outcome === 'down' || outcome === 'waits') {
      differences.push(
        ...compare(sid, 'no new node', after.node !== from && after.running ? after.node : 'no new node'),
      )
    } else {
      const recorded = after.running ? `${after.node}, then ${record.back?.[sid]?.node}` : after.state
      differences.push(...compare(sid, `${to ?? outcome}, then ${record.back && (home ?? to)}`, recorded))
    }
  }
  return differences
}

/**
 * Lists the guests whose prediction is wrong when the model has less information. Being vague is fine here: a
 * prediction may be `unknown`, or list several nodes that include the right one.
 * @param unknowns overrides that remove information from the model
 */
export function findFalseClaims(record: HaRecord, unknowns: Partial<ClusterModel>): string[] {
  const isFalse = ({ sid, from, outcome, to, possibleTargets = [to!] }: Prediction): boolean => {
    const { node, running } = record.after[sid]!
    if (outcome === 'unknown' || outcome === 'off') return false
    if (outcome === 'down' || outcome === 'waits') return node !== from && running === 1
    return running === 0 || !possibleTargets.includes(node)
  }
  const predictions = predictRecord(record, { ...modelRecord(record), ...unknowns })
  return predictions.filter(isFalse).map(({ sid, code }) => `${record.id} ${sid}: ${code}`)
}
