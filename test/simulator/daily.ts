/**
 * Replays API calls that were recorded during everyday work on a real cluster (`test/recordings/daily`) against the
 * simulator, and reports where its responses differ.
 *
 * All calls run in their original order on one cluster, so each finds the guests, snapshots and backups that the
 * earlier calls created. `scriptFor` fills in what happened on the real cluster between the recorded calls.
 */
import { baseName } from '../../src/simulator/endpoints/storage/storage-types.ts'
import type { Volume } from '../../src/simulator/model/storages.ts'
import { startRecordedSim } from '../cluster/ha/recorded-site.ts'
import { prepareSite, TEMPLATE } from './daily-site.ts'
import { dataOf, loadDaily, Player } from './replay.ts'
import { isUpid, playNext, type ReplayScript } from './story.ts'

/** The recording files to replay, by topic. */
export const FAMILIES = [
  'config',
  'snapshot',
  'lxc',
  'backup',
  'migration',
  'health',
  'agent',
  'cloudinit',
  'template',
  'pool',
]

/** Returns `NOT_REPEATED` entries for the final status and the log of the task that a recorded call started. */
const excludeTask = (name: string, why: string) => ({ [`${name}.task-status-end`]: why, [`${name}.task-log`]: why })

/**
 * The recordings that the simulator isn't expected to match, each with the reason. They reflect quirks of the recording
 * machines, or calls that weren't recorded, rather than Proxmox's own behaviour.
 */
export const NOT_REPEATED: Record<string, string> = {
  ...excludeTask('lxc.create-raw', 'the recording machine had no loop devices'),
  ...excludeTask('lxc.create-missing-template', 'the same'),
  ...excludeTask('lxc.create-no-storage', 'the same'),
  ...excludeTask('agent.shutdown-agent-not-running', 'another call of the recorder had the lock'),
  ...excludeTask('backup.vzdump-vm', 'the recording QEMU had no backup commands'),
  ...excludeTask('template.resize', 'the recording machine could not write to a base image'),
  'lxc.start.task-log': 'a line of the recording machine',
  'lxc.interfaces': 'the template of the recordings did not configure its network',
  'lxc.migrate-stopped.task-log': 'its volumes in another order',
  'lxc.clone.task-log': 'what rsync says of its work',
  'lxc.template-config': 'asked for before its task had ended',
  'lxc.delete-purge.task-log': 'its file system could not delete the files of a container',
  'agent.set-user-password': 'its system had no program for this',
  'agent.net-after-hotplug': 'its system did not use the new card',
  'backup.job-create-bad-schedule': 'the recording machine could not check schedules',
  'backup.restore-vm-from-ct-archive.task-log': 'what QEMU says of each key of a container',
  'config.reboot-ok.task-log': 'another call of the recorder had the lock',
  'config.status-after-reboot-ok': 'asked for in the second before the VM started again',
  'health.node-rrd-week': 'the cluster was not half an hour old',
  'pool.resources': 'pvestatd had not yet seen the newest guests',
  'pool.tags-resources': 'the same',
  'snapshot.delete-with-ram.task-log': 'another call of the recorder had the lock',
  'snapshot.suspended-resources': 'pvestatd had not run since the VM was suspended',
}

/** The speed of the simulated clock, except while it is frozen to make calls during a task. */
const FAST = 300

/** Loads a family's recordings. From `health`, only the chart data (`rrddata`) is replayed. */
export const recordingsOf = (family: string) =>
  loadDaily(family).filter(({ path }) => family !== 'health' || path.endsWith('/rrddata'))

/** Replays all recordings, and returns the differences, keyed by the recording's sequence number and name. */
export async function playDaily(): Promise<Map<string, string[]>> {
  const sim = await startRecordedSim(3)
  const player = new Player(sim)
  const recordings = FAMILIES.flatMap(recordingsOf).sort((a, b) => a.seq.localeCompare(b.seq))
  const found = new Map<string, string[]>()
  try {
    prepareSite(player)
    sim.cluster.clock.setSpeed(FAST)
    const script = scriptFor(player)
    for (const recording of recordings) {
      const differences = await playNext(player, recording, script)
      if (differences.length > 0 && !(recording.name in NOT_REPEATED))
        found.set(`${recording.seq} ${recording.name}`, differences)
    }
    return found
  } finally {
    player.close()
    await sim.close()
  }
}

/** Returns the comparison rules and the unrecorded events. Keys such as `'2365'` are recordings' sequence numbers. */
function scriptFor(player: Player): ReplayScript {
  const { sim } = player
  const { clock } = sim.cluster
  /** Makes a call that wasn't recorded, and waits for its task if it starts one. */
  const call = async (method: string, path: string, params: Record<string, unknown> = {}) => {
    const answer = await player.call('pve3', { auth: 'token recorder@pve!rec', method, path, params })
    if (isUpid(dataOf(answer))) await player.untilTaskEnds(String(dataOf(answer)))
  }
  const pve1 = sim.cluster.nodes[0]!
  const { bootedAt } = pve1
  const pve3 = sim.cluster.nodes[2]!
  const { config } = pve3
  const local = pve3.local.get('local')!
  const remove = (vmid: number) => {
    config.guests.delete(vmid)
    local.volumes = local.volumes.filter((volume) => volume.vmid !== vmid)
  }
  const freeze = () => clock.setSpeed(0)
  const thaw = () => clock.setSpeed(FAST)
  const advanceUntil = async (isReached: () => boolean) => {
    while (!isReached()) await clock.advance(0.2)
  }
  return {
    // The recorded lists also contain guests from other recordings.
    rulesFor: [
      [/^\/cluster\/resources/, { openLists: true }],
      [/^\/nodes\/pve3\/qemu$/, { openLists: true }],
      [/\/agent\/(get-(time|osinfo|host-name)|info)$/, { volatile: ['result'] }],
      [/\/agent\//, { volatile: ['ip-address', 'statistics', 'out-data'] }],
      [/\/storage\/local\/content/, { volatile: ['size'] }],
    ],
    rules: { volatile: ['pressurecpusome', 'pressurecpufull', 'snaptime', 'runningmachine', 'runningcpu'] },
    meanwhile: [
      ['3252', '3252'],
      ['3388', '3566'],
      ['5681', '5689'],
    ],
    overrides: {
      // On the recording machine the disk of a template could not grow.
      'template.resize': () => ({ params: { disk: 'scsi0', size: '1G' } }),
      'lxc.create-short-password': () => ({
        params: { vmid: 220, ostemplate: TEMPLATE, storage: 'local', password: 'abc' },
      }),
    },
    before: {
      '2365': () => remove(220),
      '2378': () => remove(220),
      // VM 211 first had no operating system, then one with the guest agent, and later one that didn't respond.
      '2429': () => delete pve3.processes.get(211)?.shutdownSeconds,
      async '2581'() {
        pve3.processes.get(211)!.shutdownSeconds = 5
        await clock.advance(10)
      },
      '2630': freeze,
      async '2639'() {
        await clock.advance(1)
        thaw()
      },
      // The recorded node had booted after the newest weekly row, which ends on Thursday at 00:00 UTC.
      '2696'() {
        pve1.bootedAt = clock.now()
      },
      '2697'() {
        pve1.bootedAt = bootedAt
      },
      '2702': () => clock.advance(60),
      '2789': () => delete pve3.processes.get(211)?.shutdownSeconds,
      '2960': () => void config.backupJobs.set('rec-job-4', { schedule: 'whenever', vmid: '210', enabled: 0 }),
      '3109'() {
        const isBackup = ({ content }: Volume) => content === 'backup'
        local.volumes = local.volumes.filter((volume) => !isBackup(volume) || volume.vmid === 221)
        // Map the recorded archive names to ours, since they contain the time of the backup.
        for (const [i, end] of ['07_26_12.tar.zst', '07_26_13.tar.gz'].entries())
          player.ourNames.set(`vzdump-lxc-221-2026_12_17-${end}`, baseName(local.volumes.filter(isBackup)[i]!.name))
      },
      // The rollback task finishes before the VM has started.
      '3247': freeze,
      '3250': () => advanceUntil(() => pve3.tasks.findLast(({ type }) => type === 'qmrollback')?.endtime !== undefined),
      '3297': thaw,
      '3376': () => call('POST', '/nodes/pve3/qemu/211/status/start'),
      '3387': freeze,
      // The second migration waits ten seconds for the first.
      '3413': () => clock.advance(11),
      '3566': () => advanceUntil(() => config.guests.get(211)?.node === 'pve1'),
      '3593': thaw,
      '4563': () => call('POST', '/nodes/pve3/qemu/211/status/start'),
      async '5431'() {
        await call('POST', '/nodes/pve3/qemu/211/status/stop')
        await call('POST', '/nodes/pve3/qemu/212/status/start')
      },
      async '5680'() {
        for (const vmid of [241, 242]) config.guests.get(vmid)!.node = 'pve1'
        await call('POST', '/nodes/pve3/qemu/212/snapshot', { snapname: 'x2' })
        freeze()
        // The resource list was recorded after pvestatd's next update.
        await clock.advance(10)
      },
      '5692': thaw,
      // Map the name of the suspended VM's memory volume, since it contains the date.
      '5811'() {
        const { vmstate } = config.guests.get(212)!.keys
        player.ourNames.set('vm-212-state-suspend-2026-12-17.raw', baseName(String(vmstate)))
      },
      '5840': () =>
        call('POST', '/nodes/pve3/qemu', {
          vmid: 230,
          name: 'ci230',
          memory: 64,
          net0: 'virtio,bridge=vmbr0',
          start: 1,
          scsi0: 'Storage:1',
          ide2: 'Storage:cloudinit',
          ciuser: 'admin',
        }),
    },
  }
}
