/**
 * The recorded life of guests and storages, told once more to the simulator from the first call to the last. What
 * happened between the recordings, or by hand on the machines, is done to the model at its place.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { cutNetwork, cutPower, healNetwork, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import type { GuestConfig } from '../../../src/simulator/model/guests.ts'
import type { SimNode } from '../../../src/simulator/model/model.ts'
import type { RunningSim } from '../../../src/simulator/sim.ts'
import { addOps, startRecordedSim } from '../../cluster/ha/recorded-site.ts'
import { apiPath, dataOf, loadRecordings, type Override, Player, type Recording } from '../replay.ts'
import { isUpid, playNext, type ReplayScript, taskOf } from '../story.ts'

const OURS = /^\/(storage|nodes\/[^/]+\/(qemu|lxc|storage|vzdump|aplinfo|rrddata))(\/|$)/

/** What is refused before it reaches an endpoint has a test of its own. */
const isOurs = (recording: Recording) =>
  OURS.test(apiPath(recording)) && recording.status !== 401 && recording.name !== 'err.wire-post-600k'

const all = loadRecordings()
const started = new Map(
  all.filter((one) => isOurs(one)).flatMap((one) => (isUpid(dataOf(one)) ? [[String(dataOf(one)), one] as const] : [])),
)
const recordings = all.filter((one) => isOurs(one) || started.has(taskOf(one)?.upid ?? ''))

/** Tasks that failed because of the recording machine, with the number of log lines that came before. */
const LINES_BEFORE_FAILURE = {
  // Its QEMU locked the images, which Proxmox's own build does not.
  'locked.POST.101.clone': 2,
  'guest.POST.move_disk': 2,
  // Its QEMU had no commands for savevm or backups, and its qemu-img no zeroinit driver.
  'locked.POST.101.snapshot': 0,
  'guest.POST.snapshot': 0,
  'vzdump.errors': 6,
  'clone.full-target': 4,
  // It had no wget, sendmail or EFI firmware.
  'storage.download-url-refused': 1,
  'aplinfo.download-no-network': 1,
  vzdump: 0,
  'task.warnings2': 0,
}

/** Recordings that show only the recording machine, each with its reason. They are neither played nor tests. */
const NOT_REPEATED: Record<string, string> = {
  'snap.list-broken': 'the remains of a failed savevm: a snapshot in the state "prepare"',
  'locked.POST.101.snapshot.task-log': 'before the failure it has only a note on freezing, which is not simulated',
  'guest.POST.snapshot.task-log': 'the same',
  'vzdump.task-log': 'its only line is the failure',
  'task.warnings2.task-log': 'the same',
}

/** Values that every guest or machine has of its own. */
const VOLATILE = 'total used_fraction md5sum sha512sum snaptime pressurecpusome pressurecpufull'.split(' ')

const MULTIPART = [
  '--XX\r\nContent-Disposition: form-data; name="content"\r\n\r\niso\r\n',
  '--XX\r\nContent-Disposition: form-data; name="filename"; filename="tiny.iso"\r\n',
  `Content-Type: application/octet-stream\r\n\r\n${'\0'.repeat(4096)}\r\n--XX--\r\n`,
].join('')

let sim: RunningSim
let player: Player
const node = (name: string): SimNode => {
  const found = sim.cluster.nodes.find((one) => one.name === name)
  if (!found) throw new Error(`no node ${name}`)
  return found
}
const guests = () => node('pve1').config.guests
const guest = (vmid: number): GuestConfig => {
  const found = guests().get(vmid)
  if (!found) throw new Error(`no guest ${vmid}`)
  return found
}

beforeAll(async () => {
  sim = await startRecordedSim(3)
  player = new Player(sim)
  // The machines of the recordings had no storage.cfg at first, so that `local` was Proxmox's own default.
  for (const host of sim.cluster.nodes) {
    Object.assign(host.config.storages.get('local')?.options ?? {}, { priority: 0, 'prune-backups': 'keep-all=1' })
  }
})
afterAll(async () => {
  player.close()
  await sim.close()
})

/** Simulated seconds. */
const pass = (seconds: number) => sim.cluster.clock.sleep(seconds)

const BOT = 'token root@pam!bot'

/** A call that the recordings leave out, made by the bot; waits for its task. */
async function call(method: string, path: string, params: Record<string, unknown> = {}): Promise<string> {
  const answer = await player.call('pve1', { auth: BOT, method, path, params })
  expect(answer.status, `${method} ${path}: ${answer.text}`).toBe(200)
  const data = (answer.body as { data: unknown }).data
  if (isUpid(data)) await player.untilTaskEnds(String(data))
  return String(data)
}

const remove = (vmid: number) => {
  guests().delete(vmid)
  for (const backing of [sim.cluster.shared.get('dir:/mnt/shared'), node('pve1').local.get('local')]) {
    if (backing) backing.volumes = backing.volumes.filter((volume) => volume.vmid !== vmid)
  }
}

/** The recorded guests had empty disks: nobody inside obeyed a shutdown. */
const silence = () => {
  for (const host of sim.cluster.nodes) for (const process of host.processes.values()) delete process.shutdownSeconds
}

const manage = (vmid: number, state: string, service: string) => {
  const { ha } = node('pve1').config
  ha.resources.set(`vm:${vmid}`, { sid: `vm:${vmid}`, type: 'vm', keys: { state } })
  ha.manager.service_status ??= {}
  ha.manager.service_status[`vm:${vmid}`] = { state: service, node: guest(vmid).node, uid: 'x' }
}

/** Two calls at once, whose answers nobody recorded: their tasks are known by the recorded UPIDs. */
async function race(calls: { method: string; path: string; params?: Record<string, unknown>; upid: string }[]) {
  const { speed } = sim.cluster.clock
  sim.cluster.clock.setSpeed(Math.min(speed, 0.2))
  const answers = await Promise.all(
    calls.map(async ({ method, path, params, upid }) => {
      const answer = await player.call('pve1', { auth: BOT, method, path, params: params ?? {} })
      return [upid, String((answer.body as { data: unknown }).data)] as const
    }),
  )
  for (const [recorded, ours] of answers) player.ourNames.set(recorded, ours)
  sim.cluster.clock.setSpeed(speed)
}

/** The clock is slower where calls must arrive while a task runs. */
const BEFORE: ReplayScript['before'] = {
  '0184': () => addOps(node('pve1').config),
  '0243': () => remove(150),
  '0250': () => remove(150),
  '0258': () => remove(150),
  '0308': silence,
  '0335': () => {
    guest(101).lock = 'snapshot'
    guest(101).snapshots = []
    delete guest(101).parent
    remove(140)
  },
  '0343': () => call('POST', '/nodes/pve1/qemu/101/status/stop').then(() => {}),
  '0371': () => {
    guest(101).lock = 'snapshot-delete'
  },
  '0374': () => {
    delete guest(101).lock
  },
  '0391': async () => remove(110),
  '0426': () => call('POST', '/nodes/pve2/qemu/101/status/start').then(() => {}),
  '0430': () => call('POST', '/nodes/pve1/qemu/101/status/stop').then(() => {}),
  '0464': async () => {
    await call('POST', '/nodes/pve1/qemu/101/status/start')
    silence()
    sim.cluster.clock.setSpeed(10)
  },
  '0476': () => sim.cluster.clock.setSpeed(100),
  '0470': () => pass(1),
  '0564': async () => {
    await call('POST', '/nodes/pve1/qemu/101/status/start')
    manage(101, 'started', 'request_stop')
    manage(110, 'stopped', 'stopped')
  },
  '0584': async () => {
    cutNetwork(sim.cluster, node('pve1'))
    await pass(10)
  },
  '0602': () => sim.cluster.clock.setSpeed(1),
  '0612': async () => {
    sim.cluster.clock.setSpeed(100)
    // What was begun without quorum ends before it is back, also on a busy machine.
    do await pass(12)
    while (node('pve1').tasks.some(({ endtime }) => endtime === undefined))
    healNetwork(sim.cluster, node('pve1'))
    await pass(15)
    cutPower(sim.cluster, node('pve1'))
    await pass(10)
  },
  '0636': async () => {
    powerOn(sim.cluster, node('pve1'))
    await pass(50)
    // The HA stack had moved these two.
    for (const vmid of [101, 102]) guest(vmid).node = 'pve2'
  },
  '0684': () => {
    node('pve1').config.ha.resources.clear()
  },
  '0697': () =>
    race([
      {
        method: 'POST',
        path: '/nodes/pve1/qemu/111/clone',
        params: { newid: 171, full: 1 },
        upid: 'UPID:pve1:00000129:00068BB1:6B035D59:qmclone:111:root@pam!bot:',
      },
      {
        method: 'POST',
        path: '/nodes/pve1/qemu/111/clone',
        params: { newid: 171, full: 1 },
        upid: 'UPID:pve1:0000012A:00068BB8:6B035D59:qmclone:111:root@pam!bot:',
      },
    ]),
  '0688': () => sim.cluster.clock.setSpeed(5),
  '0694': () => sim.cluster.clock.setSpeed(100),
  '0701': () => sim.cluster.clock.setSpeed(4),
  '0707': () => sim.cluster.clock.setSpeed(100),
  '0703': () =>
    race([
      {
        method: 'DELETE',
        path: '/nodes/pve1/qemu/111',
        upid: 'UPID:pve1:0000013E:00068C2A:6B035D5B:qmdestroy:111:root@pam!bot:',
      },
    ]),
  '0713': async () => {
    for (const _ of [1, 2]) await call('POST', '/nodes/pve1/qemu/112/vncproxy')
  },
  // Old enough for the oldest figures.
  '0716': () => {
    guest(112).keys.meta = 'creation-qemu=10.0.13,ctime=1000000000'
    guest(112).createdAt = sim.cluster.clock.now() - 600
    node('pve1').bootedAt -= 3600
    // The recorded VM had just started, so no row had its load. That must not depend on the minute of the test.
    node('pve1').processes.get(112)!.startedAt += 86_400
  },
  '0729': () => {
    const process = node('pve1').processes.get(112)
    if (process) process.startedAt = sim.cluster.clock.now()
  },
  '0760': async () => {
    await call('POST', '/nodes/pve2/qemu/101/status/start')
    manage(101, 'ignored', 'started')
    manage(110, 'stopped', 'stopped')
  },
  // Its shutdown never happened, because the task's worker was killed from outside.
  '0803': () => call('POST', '/nodes/pve1/qemu/100/status/start').then(() => {}),
  '0812': async () => {
    node('pve1').config.ha.resources.clear()
    await call('POST', '/nodes/pve2/qemu/101/status/start')
    manage(101, 'started', 'started')
  },
  '0825': () =>
    call('POST', '/nodes/pve1/qemu', {
      vmid: 190,
      memory: 64,
      scsi0: 'local:1,format=qcow2',
      ide2: 'cdrom,media=cdrom',
      net0: 'virtio,bridge=vmbr0',
    }).then(() => {}),
  '0849': async () => {
    await call('PUT', '/nodes/pve1/qemu/190/config', { delete: 'ide2', bios: 'ovmf', boot: 'order=scsi0;net0' })
  },
  // Theirs did not come up for want of firmware.
  '0854': () => void node('pve1').processes.delete(190),
}

const OVERRIDES: Record<string, () => Override | Promise<Override>> = {
  'storage.upload': () => ({ body: MULTIPART, headers: { 'content-length': String(Buffer.byteLength(MULTIPART)) } }),
  'wire.long-description-9000': () => ({ params: { description: 'x'.repeat(9000) } }),
  'qemu-config-put-digest-ok': async () => ({ params: { memory: 96, digest: await digestOf(101) } }),
}

async function digestOf(vmid: number): Promise<string> {
  const path = `/nodes/${guest(vmid).node}/qemu/${vmid}/config`
  const { body } = await player.call('pve1', { auth: BOT, method: 'GET', path })
  return (body as { data: { digest: string } }).data.digest
}

const SCRIPT: ReplayScript = {
  before: BEFORE,
  overrides: OVERRIDES,
  rules: { volatile: VOLATILE },
  linesBeforeFailure: LINES_BEFORE_FAILURE,
  isRunning: /running|task\.stop$|noquorum.delete/,
  meanwhile: [
    ['0465', '0475'],
    ['0603', '0604'],
    ['0684', '0693'],
    ['0713', '0713'],
  ],
}

describe('guests and storages answer as recorded', () => {
  for (const recording of recordings.filter(({ name }) => !(name in NOT_REPEATED))) {
    test(`${recording.seq} ${recording.name}`, async () => {
      const differences = await playNext(player, recording, SCRIPT)
      if (differences.length > 0) expect.fail(differences.join('\n'))
    })
  }
})

test('nothing is excused that is not recorded', () => {
  const names = new Set(recordings.map(({ name }) => name))
  const excused = [...Object.keys(NOT_REPEATED), ...Object.keys(LINES_BEFORE_FAILURE).map((name) => `${name}.task-log`)]
  expect(excused.filter((name) => !names.has(name))).toEqual([])
})
