/** A small API client for tests that call a simulated Proxmox cluster directly and wait for its tasks. */

import type { TaskRecord } from '../../src/simulator/model/task-record.ts'
import type { RunningSim } from '../../src/simulator/sim.ts'
import { findTask } from '../../src/simulator/system/tasks.ts'
import { type Answer, Player } from './replay.ts'

/** Valid example values for path parameters. The objects that they refer to don't have to exist. */
const PATH_VALUES: Record<string, string> = {
  node: 'pve1',
  vmid: '9000',
  userid: 'quorum@pve',
  tokenid: 'bot',
  roleid: 'PVEAdmin',
  groupid: 'g1',
  poolid: 'p1',
  realm: 'pam',
  iface: 'vmbr0',
  service: 'pveproxy',
  sid: 'vm:9000',
  rule: 'r1',
  group: 'g1',
  storage: 'local',
  volume: 'local:iso/x.iso',
  snapname: 's1',
  id: 'i1',
  command: 'x',
  name: 'n1',
  flag: 'noout',
  monid: 'pve1',
  osdid: '0',
  upid: 'UPID:pve1:00000001:00000001:6B035A00:qmstart:100:root@pam:',
}

/** Fills in a path template with example values: `/nodes/{node}/qemu` becomes `/nodes/pve1/qemu`. */
export const examplePath = (template: string) =>
  template.replace(/\{(\w+)\}/g, (_, name: string) => PATH_VALUES[name] ?? `no-value-for-${name}`)

/** The response to an API call. */
export interface Called {
  status: number
  /** The HTTP status text, which is the first line of the error if the call failed. */
  reason: string
  data: unknown
  errors?: Record<string, string>
}

export class Caller {
  readonly sim: RunningSim
  readonly player: Player

  constructor(sim: RunningSim) {
    this.sim = sim
    this.player = new Player(sim)
  }

  async close() {
    this.player.close()
    await this.sim.close()
  }

  /** Calls the API with the token `quorum@pve!bot`, on the node `by` or else on the first node that is on. */
  async call(method: string, path: string, params: Record<string, unknown> = {}, by?: string): Promise<Called> {
    const runningNode = this.sim.cluster.nodes.find((node) => node.power === 'on')
    return toCalled(
      await this.player.call(by ?? runningNode?.name ?? '', { auth: 'token quorum@pve!bot', method, path, params }),
    )
  }

  /** Makes a call that starts a task, and returns the task. Throws if the call fails. */
  async begin(method: string, path: string, params: Record<string, unknown> = {}): Promise<TaskRecord> {
    const { data, reason, errors } = await this.call(method, path, params)
    if (typeof data !== 'string') throw new Error(`${method} ${path}: ${reason} ${JSON.stringify(errors ?? {})}`)
    for (const node of this.sim.cluster.nodes) {
      const task = findTask(node, data)
      if (task) return task
    }
    throw new Error(`no task ${data}`)
  }

  /** Like `begin`, but also waits for the task to finish. */
  async run(method: string, path: string, params: Record<string, unknown> = {}): Promise<TaskRecord> {
    return this.end(await this.begin(method, path, params))
  }

  async end(task: TaskRecord): Promise<TaskRecord> {
    while (task.endtime === undefined) await this.sim.cluster.clock.sleep(0.5)
    return task
  }
}

function toCalled({ status, reason, body }: Answer): Called {
  const { data, errors } = (body ?? {}) as { data: unknown; errors?: Record<string, string> }
  return { status, reason, data, ...(errors === undefined ? {} : { errors }) }
}
