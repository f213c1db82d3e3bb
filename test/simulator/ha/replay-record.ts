/**
 * Replays a recorded decision of Proxmox's real HA manager with the simulator's HA daemons, using the same rounds as
 * Proxmox's own test harness. The cluster starts in the recorded state `before`, and the result has the same fields as
 * the record, so that a test can compare the two.
 */
import { emptyHa, type HaConfig, type HaService } from '../../../src/simulator/model/ha.ts'
import { World, type WorldGuest } from '../../features/watch/world.ts'
import type { HaRecord } from '../../proxmox/ha-records.ts'

export type Outcome = Pick<HaRecord, 'before' | 'after' | 'back' | 'hangs' | 'reset'>

/**
 * How long nothing may change for HA to count as settled. This is longer than any of HA's waits: a new master waits two
 * minutes for a dead master's lock, and one more to fence it.
 */
const QUIET_SECONDS = 220
const MAX_WAITS = 12

/** Triggers the recorded event and lets HA settle, then brings the affected node back and lets HA settle again. */
export async function replayRecord(record: HaRecord): Promise<Outcome> {
  const config = buildConfig(record)
  const guests = buildGuests(record)
  const nodes = new Map(record.nodes.map((node) => [node, node !== record.off]))
  const world = new World({ nodes, config, guests, shutdownPolicy: record.policy ?? 'conditional', hasSlowBoot: true })
  const findOffNodes = () => record.nodes.filter((node) => node !== record.off && !world.isOn(node))

  for (const node of record.nodes) if (world.isOn(node)) world.obey(['power', node, 'on'])
  await activateAgents(world, record)
  const before = describeGuests(config, guests)

  startEvent(world, record)
  const outcome: Outcome = { before, after: await settle(world, guests) }
  const { event, fails } = record
  if (fails === undefined) return outcome

  const resetNodes = findOffNodes().filter((node) => node !== fails)
  if (resetNodes.length > 0) outcome.reset = resetNodes

  if (event === 'maintenance') world.obey(['crm', fails, 'disable-node-maintenance'])
  else if (world.isOn(fails)) return { ...outcome, hangs: true }

  for (const node of findOffNodes()) world.obey(['power', node, 'on'])
  return { ...outcome, back: await settle(world, guests) }
}

function buildConfig(record: HaRecord): HaConfig {
  const config = emptyHa()
  configure(config, record)

  const services: Record<string, HaService> = {}
  for (const [sid, { running: _, ...service }] of Object.entries(record.before))
    services[sid] = { ...service, uid: sid }
  config.manager = { node_status: { ...record.node_status }, service_status: services }
  if (record.maintenance) config.manager.node_request = { [record.maintenance]: { maintenance: 1 } }

  for (const [node, lrm] of Object.entries(record.lrm)) config.lrm.set(node, { ...lrm, timestamp: 0, results: {} })
  return config
}

function configure(config: HaConfig, { resources, rules = [], groups = [] }: NonNullable<HaRecord['changed']>) {
  for (const [sid, keys] of Object.entries(resources)) {
    config.resources.set(sid, { sid, type: sid.startsWith('ct:') ? 'ct' : 'vm', keys: { ...keys } })
  }
  config.rules = new Map(rules.map(({ rule, type, ...keys }, index) => [rule, { rule, type, order: index + 1, keys }]))
  config.groups = new Map(groups.map(({ group, ...keys }) => [group, keys]))
}

function buildGuests({ before, others, broken }: HaRecord): Map<string, WorldGuest> {
  const guests = new Map<string, WorldGuest>()
  for (const [sid, { node, running }] of Object.entries({ ...before, ...others })) {
    guests.set(sid, { node, running: running === 1, brokenOn: broken?.[sid] ?? [] })
  }
  return guests
}

/**
 * Puts each node's local resource manager (LRM) into its recorded state. An LRM only becomes active when it has work,
 * and then keeps its lock and watchdog for a while, so each active node gets a stopped placeholder guest for one round.
 */
async function activateAgents(world: World, { nodes, lrm }: HaRecord) {
  const activeNodes = nodes.filter((node) => world.isOn(node) && lrm[node]?.state === 'active')
  for (const node of activeNodes) world.obey(['service', `vm:${node}`, 'add', node, 'stopped'])
  await world.play([], 0)

  for (const node of activeNodes) world.obey(['service', `vm:${node}`, 'delete'])
  await world.play([], 20)
}

function startEvent(world: World, { event, fails = '', changed }: HaRecord) {
  if (changed) configure(world.config, changed)
  else if (event === 'maintenance') world.obey(['crm', fails, 'enable-node-maintenance'])
  else if (event === 'shutdown' || event === 'reboot') world.obey([event, fails])
  else world.obey(['power', fails, 'off'])
}

/** Advances time until the guests stop changing, and returns their states. */
async function settle(world: World, guests: Map<string, WorldGuest>): Promise<HaRecord['after']> {
  const read = () => JSON.stringify([world.config.manager.service_status, [...guests]], withoutUid)

  for (let wait = 0; wait < MAX_WAITS; wait += 1) {
    const earlier = read()
    await world.play([], world.now + QUIET_SECONDS)
    if (read() === earlier) return describeGuests(world.config, guests)
  }
  throw new Error('HA does not settle')
}

/** A JSON replacer that omits `uid`, because a running service gets a new one in every round. */
const withoutUid = (key: string, value: unknown) => (key === 'uid' ? undefined : value)

function describeGuests({ manager }: HaConfig, guests: Map<string, WorldGuest>): HaRecord['after'] {
  const described: HaRecord['after'] = {}
  for (const [sid, { node, state, maintenance_node }] of Object.entries(manager.service_status ?? {})) {
    described[sid] = { node, state, running: guests.get(sid)?.running ? 1 : 0 }
    if (maintenance_node !== undefined) described[sid].maintenance_node = maintenance_node
  }
  return described
}
