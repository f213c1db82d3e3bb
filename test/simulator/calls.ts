/** Calls the API of a simulated cluster and waits for its tasks. */

import type { TaskRecord } from '../../src/simulator/model/task-record.ts'
import type { RunningSim } from '../../src/simulator/sim.ts'
import { findTask } from '../../src/simulator/system/tasks.ts'
import { type Answer, Player } from './replay.ts'

/** Valid values for the parameters in paths. The objects need not exist. */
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

/** `/nodes/{node}/qemu` → `/nodes/pve1/qemu` */
export const examplePath = (template: string) =>
  template.replace(/\{(\w+)\}/g, (_, name: string) => PATH_VALUES[name] ?? `no-value-for-${name}`)

export interface Called {
  status: number
  /** The first line of the error. */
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

  /** As quorum@pve!bot. `by`: the node that receives the call; by default the first one that is on. */
  async call(method: string, path: string, params: Record<string, unknown> = {}, by?: string): Promise<Called> {
    const up = this.sim.cluster.nodes.find((node) => node.power === 'on')
    return read(await this.player.call(by ?? up?.name ?? '', { auth: 'token quorum@pve!bot', method, path, params }))
  }

  /** A call that starts a task. Throws if there is an error instead. */
  async begin(method: string, path: string, params: Record<string, unknown> = {}): Promise<TaskRecord> {
    const { data, reason, errors } = await this.call(method, path, params)
    if (typeof data !== 'string') throw new Error(`${method} ${path}: ${reason} ${JSON.stringify(errors ?? {})}`)
    for (const node of this.sim.cluster.nodes) {
      const task = findTask(node, data)
      if (task) return task
    }
    throw new Error(`no task ${data}`)
  }

  /** Like `begin`, and waits for the end of the task. */
  async run(method: string, path: string, params: Record<string, unknown> = {}): Promise<TaskRecord> {
    return this.end(await this.begin(method, path, params))
  }

  async end(task: TaskRecord): Promise<TaskRecord> {
    while (task.endtime === undefined) await this.sim.cluster.clock.sleep(0.5)
    return task
  }
}

function read({ status, reason, body }: Answer): Called {
  const { data, errors } = (body ?? {}) as { data: unknown; errors?: Record<string, string> }
  return { status, reason, data, ...(errors === undefined ? {} : { errors }) }
}
