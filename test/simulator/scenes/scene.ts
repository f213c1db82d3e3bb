/**
 * Replays the recordings in `storage/`, `signals/`, `qdevice/` and `version-8/` against the simulator. These are
 * isolated API calls to a real Proxmox, and the calls that led up to them weren't kept.
 *
 * A scene therefore puts a simulated cluster into the same situation, through its API where possible, and then plays
 * the recordings by name. It collects how the responses differ, for its test to check. The simulated clock only
 * moves while something is waiting.
 */
import { readdirSync } from 'node:fs'
import type { SimCluster, SimNode } from '../../../src/simulator/model/model.ts'
import type { RunningSim } from '../../../src/simulator/sim.ts'
import { addQuorumAccounts } from '../../../src/simulator/system/quorum-accounts.ts'
import { findTask } from '../../../src/simulator/system/tasks.ts'
import { applyTasks, recordedTasks, SECRET } from '../../cluster/ha/recorded-site.ts'
import { dataOf, Player, type Recording, type Rules, readRecordings } from '../replay.ts'
import { compareRrdData, compareTask, isUpid, taskOf } from '../story.ts'

export const singleCalls: Recording[] = ['storage', 'signals', 'qdevice', 'version-8']
  .flatMap((folder) =>
    readdirSync(new URL(`../../recordings/${folder}`, import.meta.url)).map((file) => `${folder}/${file}`),
  )
  .flatMap(readRecordings)

function findRecordings(name: string): Recording[] {
  const recordings = singleCalls.filter((recording) => recording.name === name)
  if (recordings.length === 0) throw new Error(`No recording is named ${name}.`)
  return recordings
}

/** Returns the `data` of the first recorded response with this name. */
export const recordedData = <Data>(name: string): Data => dataOf(findRecordings(name)[0]!) as Data

const maxWaitSeconds = 900

export class Scene {
  readonly player: Player
  readonly cluster: SimCluster
  readonly pve1: SimNode
  /** The differences for each recording that has been played. An empty array means that the response matched. */
  readonly differences = new Map<Recording, string[]>()

  constructor(sim: RunningSim) {
    this.player = new Player(sim)
    this.cluster = sim.cluster
    this.pve1 = sim.cluster.nodes[0]!
    this.cluster.clock.pause = this.cluster.clock.advance
    addRecordedTokens(this.pve1)
  }

  wait = (seconds: number): Promise<void> => this.cluster.clock.advance(seconds)

  async waitUntil(isReached: () => boolean): Promise<void> {
    for (let seconds = 0; !isReached(); seconds++) {
      if (seconds > maxWaitSeconds) throw new Error(`Never reached: ${isReached}`)
      await this.wait(1)
    }
  }

  /** Sends a request that wasn't recorded, such as `POST /storage`, and returns its data. Throws if it fails. */
  async send(call: string, params: Record<string, unknown> = {}): Promise<unknown> {
    const [method = '', path = ''] = call.split(' ')
    const answer = await this.player.call('pve1', { auth: 'token root@pam!adm', method, path, params })
    if (answer.status !== 200) throw new Error(`${call}: ${answer.reason} ${answer.text}`)
    return dataOf(answer)
  }

  /** Starts a task on pve1, waits for it to finish, and returns its UPID. */
  async run(call: string, params: Record<string, unknown> = {}): Promise<string> {
    const upid = String(await this.send(call, params))
    if (!isUpid(upid)) throw new Error(`${call} started no task.`)
    await this.waitUntil(() => findTask(this.pve1, upid)?.endtime !== undefined)
    return upid
  }

  /** Replays all recordings with this name, and stores their differences. */
  async play(name: string, rules: Rules = {}): Promise<void> {
    for (const recording of findRecordings(name)) {
      const hasRows = recording.path.endsWith('/rrddata') && recording.status === 200
      const differences = hasRows
        ? await compareRrdData(this.player, recording)
        : await this.player.play(recording, { rules })
      this.differences.set(recording, differences)
    }
  }

  /** Replays the first recording with this name that hasn't been played, for calls whose response changed over time. */
  async playNext(name: string): Promise<void> {
    const recording = findRecordings(name).find((candidate) => !this.differences.has(candidate))!
    // A failed connection is only a difference if the recorded request got a response.
    const onConnectionError = (error: Error) => (recording.status ? [error.message] : [])
    this.differences.set(recording, await this.player.play(recording).catch(onConnectionError))
  }

  /** Runs a task, and compares its log with the recorded one. */
  async playTask(name: string, call: string, params: Record<string, unknown> = {}): Promise<void> {
    const recording = findRecordings(`${name}.task-log`)[0]!
    const task = taskOf(recording)!
    this.player.ourNames.set(task.upid, await this.run(call, params))
    this.differences.set(recording, await compareTask(this.player, recording, task, {}))
  }

  /** Copies the tasks listed in these recordings to the nodes, so that filters, limits and fields can be compared. */
  adoptTasks(...names: string[]): void {
    const tasks = [...recordedTasks(names.flatMap(findRecordings)).values()]
    for (const node of this.cluster.nodes) applyTasks(node, tasks, Number.POSITIVE_INFINITY)
    for (const { upid } of tasks) this.player.ourNames.delete(upid)
  }

  /**
   * Returns the volume ID of the storage's only backup, and uses that backup in place of `recordedFile` from now on.
   */
  async adoptBackup(storage: string, recordedFile: string): Promise<string> {
    const backups = await this.send(`GET /nodes/pve1/storage/${storage}/content`, { content: 'backup' })
    const [{ volid }] = backups as [{ volid: string }]
    this.player.ourNames.set(recordedFile, volid.slice(volid.indexOf('/') + 1))
    return volid
  }
}

/**
 * Adds the tokens that the recordings use: those of `quorum setup --screens`, root's, an auditor's and one without
 * privileges.
 */
function addRecordedTokens({ config: { access } }: SimNode): void {
  addQuorumAccounts(access, { bot: SECRET, read: SECRET, access: SECRET }, 'setup-with-screens')
  access.users.set('check@pve', { userid: 'check@pve', enable: true, expire: 0, groups: [], tokens: new Map() })
  access.acl.push({ path: '/', type: 'user', ugid: 'check@pve', roleid: 'PVEAuditor', propagate: true })

  for (const id of ['quorum@pve!act', 'root@pam!adm', 'check@pve!look', 'check@pve!none']) {
    const [userid = '', tokenid = ''] = id.split('!')
    access.users.get(userid)!.tokens.set(tokenid, { tokenid, secret: SECRET, privsep: tokenid === 'none', expire: 0 })
  }
}
