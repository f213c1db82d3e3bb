/**
 * In generated clusters with groups and rules, every card about a failure agrees with the others and with what happens.
 */
import { expect, test } from 'vitest'
import { PveError } from '../../../src/proxmox/errors/errors.ts'
import { createRandom, type Random } from '../../../src/simulator/base/random.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { isWholeRun } from '../../sample.ts'
import { failNode, openCluster, readClaims, readImpact, type TestGuest, watch } from './failing-cluster.ts'

const nodes = ['pve1', 'pve2', 'pve3']
const seeds = Array.from({ length: isWholeRun ? 400 : 18 }, (_, index) => index + 1)

const pickSome = <T>(random: Random, items: readonly T[], least = 1): T[] =>
  random.shuffle(items).slice(0, least + random.int(items.length - least + 1))

function generateGuests(random: Random): TestGuest[] {
  return Array.from({ length: 6 }, (_, index) => {
    const guest: TestGuest = { vmid: 100 + index, name: `guest${index}`, node: nodes[random.int(3)]! }
    if (index < 5) guest.ha = { state: random.int(8) === 0 ? 'stopped' : 'started', max_relocate: random.int(3) }
    if (random.int(5) === 0) guest.bridgeOn = [guest.node, ...pickSome(random, nodes).slice(0, 1)]
    return guest
  })
}

/** Adds two node affinities and, on version 9, up to two rules between guests. Proxmox refuses those that conflict. */
async function addAffinities({ proxmox }: CommandHarness, pve: string, random: Random, sids: readonly string[]) {
  const createRule = (params: Record<string, string | boolean>) =>
    proxmox.createHaRule(params).catch((error) => {
      if (!(error instanceof PveError)) throw error
    })

  const shuffled = random.shuffle(sids)
  for (const [index, members] of [shuffled.slice(0, 2), shuffled.slice(2, 4)].entries()) {
    const name = `nodes${index}`
    const listed = pickSome(random, nodes)
    const ranked = (random.int(2) === 0 ? listed : listed.map((node) => `${node}:${random.int(3)}`)).join()
    const isStrict = random.int(2) === 0

    if (pve === '8.4') {
      await proxmox.createHaGroup({ group: name, nodes: ranked, restricted: isStrict, nofailback: random.int(4) === 0 })
      for (const sid of members) await proxmox.updateHaResource(sid, { group: name })
    } else {
      const keys = random.int(3) === 0 ? { affinity: 'negative', nodes: listed.slice(0, 2).join() } : { nodes: ranked }
      await createRule({ rule: name, type: 'node-affinity', resources: members.join(), strict: isStrict, ...keys })
    }
  }

  for (const affinity of pve === '8.4' ? [] : pickSome(random, ['positive', 'negative'])) {
    const resources = random.shuffle(sids).slice(0, 2).join()
    await createRule({ rule: affinity, type: 'resource-affinity', affinity, resources })
  }
}

/** Splits an outcome such as `restarts on pve2 or pve3, or stays down` into the three that it names. */
const listNamedOutcomes = (outcome = ''): string[] =>
  outcome.split(', or ').flatMap((part) => {
    if (/^(stays down|down until)/.test(part)) return 'stays down'
    const targets = /^restarts on (.+)$/.exec(part)?.[1]
    return targets?.split(' or ').map((target) => `restarts on ${target}`) ?? part
  })

const seen = { restarts: 0, 'stays down': 0, unknown: 0 }
let uncertainImpacts = 0

test.each(seeds)('seed %i', async (seed) => {
  const random = createRandom(seed)
  const pve = seed % 3 === 0 ? '8.4' : '9.2'
  const guests = generateGuests(random)
  const managed = guests.filter(({ ha }) => ha)
  const harness = await openCluster(pve, guests)
  await addAffinities(
    harness,
    pve,
    random,
    managed.map(({ vmid }) => `vm:${vmid}`),
  )
  const lab = await watch(harness)

  const node = lab.configOf(managed[random.int(managed.length)]!.vmid).node
  const victims = managed.filter(({ vmid }) => lab.runningOn(vmid)?.name === node)
  const impact = await readImpact(harness, node)
  const services = Object.values(lab.sim.nodes[0]!.config.ha.manager.service_status ?? {})
  const isOtherNodeMigrating = services.some((service) => service.state === 'migrate' && service.node !== node)

  await failNode(lab, node)
  const claims = await readClaims(
    harness,
    lab,
    node,
    victims.map(({ name }) => name),
  )
  await lab.sim.clock.advance(900)

  for (const { vmid, name } of victims) {
    const newNode = lab.runningOn(vmid)?.name
    const truth = newNode === undefined ? 'stays down' : 'restarts'
    const namedOutcomes = listNamedOutcomes(impact[name])
    expect(namedOutcomes, name).toContain(newNode ? `restarts on ${newNode}` : 'stays down')
    // Only the migration of another guest is a reason to name more than one outcome.
    if (!isOtherNodeMigrating) expect(namedOutcomes, name).toHaveLength(1)
    if (namedOutcomes.length > 1) uncertainImpacts += 1

    const claim = claims[name]!.alert!
    expect([truth, 'unknown'], name).toContain(claim)
    expect(
      Object.entries(claims[name]!).filter(([, other]) => other !== claim),
      name,
    ).toEqual([])
    seen[claim as keyof typeof seen] += 1
  }
})

test('the clusters have guests that restart and guests that stay down, and few unknown ones', () => {
  expect(seen.restarts).toBeGreaterThan(seeds.length / 2)
  expect(seen['stays down']).toBeGreaterThan(seeds.length / 8)
  expect(seen.unknown).toBeLessThan(seen.restarts / 5)
  expect(uncertainImpacts).toBeLessThan(seen.restarts / 10)
})
