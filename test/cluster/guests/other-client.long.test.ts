/** Another client, such as Terraform, takes VMIDs and locks while Quorum creates guests. */

import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { fail } from '../../../src/simulator/base/fault.ts'
import { createRandom } from '../../../src/simulator/base/random.ts'
import type { GuestConfig } from '../../../src/simulator/model/guests.ts'
import type { SimNode } from '../../../src/simulator/model/model.ts'
import { findBacking } from '../../../src/simulator/model/storages.ts'
import { killTasks } from '../../../src/simulator/system/tasks.ts'
import type { LocalWorker } from '../../fixtures/bot-and-worker.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { expectHarm } from '../../harm.ts'
import { isWholeRun } from '../../sample.ts'
import { Channel, fieldOf, guestsOf, tasksOf } from './installation.ts'

let installation: TestInstallation
let chat: Chat
let worker: LocalWorker
/** Runs just before a call that would create a guest. */
let beforeCreate: ((vmid: number, node: SimNode) => void) | undefined
/** The guests of the other client, as it has made them. */
const theirs = new Map<number, GuestConfig>()

const cluster = () => installation.sim.cluster
const guests = () => cluster().nodes[0]!.config.guests
const named = (name: string) => guestsOf(installation).filter((guest) => guest.name === name)
const startWorker = () => installation.localWorker('shared', {}, { tempo: 10 })
const storage = (name: string, node = cluster().nodes[0]!) =>
  findBacking(cluster(), node, node.config.storages.get(name)!)!

/** The guest is unfinished, so it looks like one that Quorum has begun. */
function take(vmid: number, node: SimNode): void {
  if (guests().has(vmid)) return

  const guest: GuestConfig = {
    vmid,
    type: 'qemu',
    node: node.name,
    lock: 'clone',
    keys: {},
    template: false,
    pending: {},
    snapshots: [],
  }
  guests().set(vmid, guest)
  theirs.set(vmid, structuredClone(guest))
}

const races = {
  'on the same node': take,
  'on another node': (vmid, node) => take(vmid, cluster().nodes.find((other) => other !== node)!),
  'under its lock'(vmid, node) {
    const path = `/var/lock/qemu-server/lock-${vmid}.conf`
    node.guestLocks ??= new Map()
    node.guestLocks.set(path, { shared: false, holders: 1 })
    cluster().clock.after(0.9, () => take(vmid, node))
    cluster().clock.after(15, () => node.guestLocks?.delete(path))
  },
} satisfies Record<string, typeof take>

function raceOnce(race: typeof take): void {
  beforeCreate = (vmid, node) => {
    beforeCreate = undefined
    race(vmid, node)
  }
}

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50 })
  cluster().intercept = ({ method, path, params }, carryOut) => {
    const node = cluster().nodes.find(({ name }) => name === path.split('/')[2])
    if (method === 'POST' && /\/(?:qemu|lxc|clone)$/.test(path))
      beforeCreate?.(Number(params.newid ?? params.vmid), node!)
    return carryOut()
  }
  ;[chat, worker] = await Promise.all([installation.bot('shared'), startWorker()])
  await new Channel(chat).done('vm create source disk:1G')
  await new Channel(chat).done('backup run source')
})
afterEach(() => {
  beforeCreate = undefined
  for (const [vmid, guest] of theirs) expect(guests().get(vmid)).toEqual(guest)
})
afterAll(() => installation.close())

test.each(Object.entries(races))('a clone takes another VMID after a race %s', async (_how, race) => {
  const name = `second${theirs.size}`
  raceOnce(race)
  const card = await new Channel(chat).done(`vm clone 9000 ${name}`)
  expect(named(name).map(({ vmid }) => String(vmid))).toEqual([fieldOf(card, 'VMID')])
})

test.each(Object.entries(races))('a typed VMID that is lost %s leaves nothing', async (_how, race) => {
  raceOnce(race)
  const card = await new Channel(chat).type(`vm clone 9000 lost vmid:${800 + theirs.size}`)
  expect(card.error?.code).toBe('vmid-taken')
  expect(fieldOf(card, 'Left on the cluster')).toMatch(/^nothing/i)
})

test.each([
  [
    'ct create box alpine disk:1G start:false',
    "unable to create CT # - can't lock file '/run/lock/lxc/pve-config-#.lock' - got timeout",
  ],
  [
    'backup restore source',
    "unable to restore VM # - can't lock file '/var/lock/qemu-server/lock-#.conf' - got timeout",
  ],
  [
    'vm create late disk:1G',
    "unable to create VM # - close (rename) atomic file '/etc/pve/nodes/pve1/qemu-server/#.conf' failed: File exists",
  ],
])('"%s" outlasts "%s"', async (line, message) => {
  raceOnce((vmid, node) => {
    take(vmid, node)
    throw fail(message.replaceAll('#', String(vmid)))
  })
  await new Channel(chat).done(line)
})

test("a VMID that is taken after the job's task has freed it is no leftover", async () => {
  storage('local-lvm').lockedUntil = Infinity
  const channel = new Channel(chat)
  const ending = channel.type('vm clone 9000 freed vmid:850')
  await channel.card(({ text = '' }) => text.includes('tries again'))
  await until(() => {
    take(850, cluster().nodes[0]!)
    return theirs.has(850)
  }, 'a pause between two attempts')
  storage('local-lvm').lockedUntil = 0

  expect(fieldOf(await ending, 'Left on the cluster')).toMatch(/^VMID 850 .* another client/)
})

test("the unfinished clone of a killed task is the job's own", async () => {
  const backing = Object.assign(storage('local-lvm'), { lockSeconds: 10_000 })
  const ending = new Channel(chat).type('vm clone 9000 killed vmid:851')
  await until(() => guests().has(851), 'the clone')
  killTasks(cluster(), cluster().nodes[0]!)
  Object.assign(backing, { lockSeconds: 0, lockedUntil: 0 })

  expect(fieldOf(await ending, 'Left on the cluster')).toContain('`vm delete 851`')
})

test('a restarted job does not return to a VMID that it has given up', async () => {
  storage('Storage').lockedUntil = Infinity
  raceOnce((vmid) => {
    throw fail(`unable to create VM ${vmid} - VM ${vmid} already exists on node 'pve3'`)
  })
  const channel = new Channel(chat)
  const ending = channel.done('vm create resumed disk:1G storage:Storage')
  await channel.card(({ text = '' }) => text.includes('tries again'))
  await worker.close()
  const { id } = tasksOf(installation, 'qmcreate').sort((a, b) => b.starttime - a.starttime)[0]!

  storage('Storage').lockedUntil = 0
  worker = await startWorker()
  await ending
  expect(named('resumed').map(({ vmid }) => String(vmid))).toEqual([id])
})

test('of two containers with one address at once, the second is asked about', async () => {
  // `done` confirms the question.
  expectHarm('duplicate-address')
  const cards = await Promise.all(
    [1, 2].map((n) => new Channel(chat).done(`ct create twin${n} alpine disk:1G ip:10.0.0.8/24`)),
  )
  expect(cards.map(({ decisions }) => decisions.length > 0).sort()).toEqual([false, true])
})

test('many VMs exist once and run, although VMIDs and locks are taken at random', async () => {
  const random = createRandom(Number(process.env.PROOF_SEED ?? 1))
  const takenBefore = theirs.size
  beforeCreate = (vmid, node) => {
    Object.values(races)[random.int(6)]?.(vmid, node)
    const locked = ['local-lvm', 'Storage'][random.int(8)]
    if (locked) storage(locked, node).lockedUntil = cluster().clock.now() + 12
  }

  const channels = Array.from({ length: isWholeRun ? 20 : 6 }, () => new Channel(chat))
  const create = (n: number) => {
    const system = n % 2 === 0 ? 'template:9000' : 'iso:debian-12.iso disk:1G'
    return channels[n]!.done(`vm create many${n} ${system} memory:512M start:true`)
  }
  await Promise.all(channels.map((_, n) => create(n)))

  expect(theirs.size).toBeGreaterThan(takenBefore)
  // An address such as 172.16.1.5 begins like a VMID, but is none.
  const theirVmid = new RegExp(`(?:VM |VMID |vm \\w+ |")(?:${[...theirs.keys()].join('|')})\\b(?!(?:\\.\\d+){3})`)
  for (const [n, { seenRevisions }] of channels.entries()) {
    expect(named(`many${n}`).map(({ process }) => process !== undefined)).toEqual([true])
    expect(seenRevisions.size).toBeGreaterThan(0)
    for (const message of seenRevisions) expect(JSON.stringify(message)).not.toMatch(theirVmid)
  }
})
