/**
 * Plays the recorded life of a real Ceph against the simulated one: refusals and results of tasks word for word, states
 * by their meaning.
 */
import { isDeepStrictEqual } from 'node:util'
import { afterAll, expect, test } from 'vitest'
import {
  CephFlagsReply,
  CephMonitorsReply,
  CephOsdsReply,
  CephPoolsReply,
  CephReleasesReply,
  CephSafetyReply,
} from '../../../src/proxmox/replies/ceph.ts'
import { CrushMapReply } from '../../../src/proxmox/replies/ceph-crush.ts'
import { CephStatusReply } from '../../../src/proxmox/replies/ceph-status.ts'
import { installCeph } from '../../../src/simulator/ceph/install.ts'
import { createScenarioSetup } from '../../../src/simulator/scenarios.ts'
import { startSim } from '../../../src/simulator/sim.ts'
import { emptyDisk } from '../../../src/simulator/system/hosts.ts'
import { type Answer, dataOf, Player, type Recording, readRecordings } from '../replay.ts'

const scenario = {
  ...createScenarioSetup('cluster', ['10.99.0.11', '10.99.0.12', '10.99.0.13']),
  ha: 'stopped' as const,
}
const sim = await startSim({ scenario, port: 0, seed: 1, speed: 0 })
const player = new Player(sim)
afterAll(() => {
  player.close()
  return sim.close()
})
const { nodes, clock } = sim.cluster
const { config } = nodes[0]!

function removeCeph() {
  delete config.ceph
  config.storages.delete('vms')
  addDisks()
}

function addDisks() {
  for (const [i, { hardware }] of nodes.entries()) {
    hardware.disks = [i + 1, 4].map((n) => ({ ...emptyDisk(`/dev/loop${n}`, `S${n}`), size: 12 * 2 ** 30 }))
  }
}

const grant = (token: string, roleid: string) =>
  config.access.acl.push({ path: '/', type: 'token', ugid: `rec-ceph@pve!${token}`, roleid, propagate: true })

function addTokens() {
  const token = (tokenid: string, privsep = true) =>
    [tokenid, { tokenid, secret: sim.token.secret, privsep, expire: 0 }] as const
  const { users, acl, roles } = config.access
  const userid = 'rec-ceph@pve'
  users.get('root@pam')!.tokens.set(...token('rec-ceph', false))
  users.set(userid, {
    userid,
    enable: true,
    expire: 0,
    groups: [],
    tokens: new Map([token('admin', false), token('read'), token('none')]),
  })
  acl.push({ path: '/', type: 'user', ugid: userid, roleid: 'Administrator', propagate: true })
  roles.set('Modify', new Set(['Sys.Modify']))
  grant('read', 'PVEAuditor')
}

/** What was done outside of the API before a call, by its number. */
const before: Record<string, () => unknown> = {
  '0002': () => {
    addTokens()
    nodes[0]!.hardware.disks = []
  },
  '0078': () => {
    for (const node of nodes.slice(0, 2)) installCeph(node)
  },
  '0126': () =>
    player.ourNames.set(
      decodeURIComponent(recordings.find(({ seq }) => seq === '0126')!.path.split('/')[4]!),
      nodes[0]!.tasks.at(-1)!.upid,
    ),
  '0168': addDisks,
  '0199': () => installCeph(nodes[2]!),
  // The recorded cluster had a shorter wait than ten minutes.
  '0572': () => clock.advance(600),
  '0604': () => grant('none', 'Modify'),
  '0645': removeCeph,
  '0695': removeCeph,
  '0706': removeCeph,
}

const notSimulated = /\/ceph$|\/ceph\/(?:rules|log|cfg$|cfg\/(?:db|value)|mds|fs|restart-bulk)|\/(?:scrub|lv-info)$/
const skippedNames =
  /^(?:one-osd\.osd-index|fs\.|mds\.|safety\.mds|restart-bulk|health\.|pool\.(?:index|status|create-ec|delete\.ec))/

/** Calls whose recorded answer the simulator does not give, by the reason. */
const differing: Record<string, number[]> = {
  'the OSD was made without LVM, so Proxmox took its disk for unused': [180, 195],
  'the call came before the last change had taken effect': [129, 194, 428, 716],
  'placement groups were merging': [336],
}

const recordings = readRecordings('ceph.jsonl.gz')
  .filter(({ path, name }) => !notSimulated.test(path) && !skippedNames.test(name) && !path.endsWith('/log'))
  // Of the polls after a change only the last counts, and only if it came late enough to show the result.
  .filter(
    ({ name }, i, all) =>
      !/\d-after-/.test(name) || (!name.endsWith('after-0s') && !/\d-after-/.test(all[i + 1]!.name)),
  )

function meaningOf({ path, method }: Recording, answer: Answer | Recording): unknown {
  const data = dataOf(answer)
  if (answer.status !== 200) return [answer.status, answer.reason, (answer.body as { errors?: object } | null)?.errors]
  if (method !== 'GET') return String(data).replace(/^UPID:(\w+):\w+:\w+:\w+/, '$1')
  if (path.includes('/tasks/')) return (data as { exitstatus?: string }).exitstatus?.trim()
  if (/storage\/\w+\/status/.test(path)) return (data as { active: number }).active
  return meanings[path.split('/ceph/')[1] ?? '']?.(data) ?? typeof data
}

const meanings: Record<string, (data: unknown) => unknown> = {
  status(data) {
    const { checks, monitors, osdCount, upOsdCount, inOsdCount, degradedRatio, misplacedRatio } =
      CephStatusReply.parse(data)
    // The autoscaler reports up to a minute late.
    const codes = checks.map(({ code }) => code).filter((code) => !code.startsWith('POOL_TOO'))
    return [codes, monitors, osdCount, upOsdCount, inOsdCount, degradedRatio.toFixed(3), misplacedRatio.toFixed(3)]
  },
  osd: (data) =>
    CephOsdsReply.parse(data)
      .map(({ bucket, isUp, isIn, totalBytes }) => `${bucket.name} ${isUp} ${isIn} ${totalBytes}`)
      .sort(),
  crush(data) {
    const { buckets, rules } = CrushMapReply.parse(data)
    return [buckets.map(({ type, name, items }) => `${type} ${name} ${items.length}`).sort(), rules]
  },
  releases: (data) => CephReleasesReply.parse(data),
  mon: (data) => CephMonitorsReply.parse(data),
  pool: (data) =>
    CephPoolsReply.parse(data)
      .filter(({ applications }) => applications.includes('rbd'))
      .map(({ name, size, minSize }) => [name, size, minSize]),
  flags: (data) => CephFlagsReply.parse(data),
  'cmd-safety': (data) => CephSafetyReply.parse(data).reason.replace(/\d+ pgs/i, 'N pgs'),
}

async function play(recording: Recording): Promise<Answer> {
  const answer = await player.send({ ...recording, path: recording.path.replace('%21', '!') })
  const upid = dataOf(recording)
  if (typeof upid === 'string' && upid.startsWith('UPID:')) player.ourNames.set(upid, String(dataOf(answer)))
  if (recording.method !== 'GET' && recording.name !== 'race.first-mon-twice-pve1') await clock.advance(25)
  return answer
}

test('the simulated Ceph answers as the real one did, from before the installation to failures and races', async () => {
  clock.pause = clock.advance
  // Both first monitors were asked for before either task had ended.
  const position = ({ seq }: Recording) => (seq === '0699' ? 696.5 : Number(seq))
  const differences = new Map<number, string>()
  for (const recording of recordings.toSorted((a, b) => position(a) - position(b))) {
    await before[recording.seq]?.()
    clock.setSpeed(recording.status === 596 ? 1000 : 0)
    const [real, ours] = [recording, await play(recording)].map((answer) => meaningOf(recording, answer))
    if (!isDeepStrictEqual(real, ours))
      differences.set(Number(recording.seq), `${recording.seq} ${recording.name}: ${JSON.stringify({ real, ours })}`)
  }
  const known = Object.values(differing).flat()
  expect([...differences].filter(([seq]) => !known.includes(seq)).map(([, text]) => text)).toEqual([])
  expect(known.filter((seq) => !differences.has(seq))).toEqual([])
  expect(recordings).toHaveLength(431)
})
