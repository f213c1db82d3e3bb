import type { Duplex } from 'node:stream'
import { jobsQueue } from '../../../src/engine/jobs/job-service.ts'
import { openQueue } from '../../../src/engine/store/queues.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { Reply } from '../../../src/simulator/base/reply.ts'
import { runCalmly, runExample, type Typed } from '../examples.ts'
import { faultsOf } from '../outcome.ts'
import type { ProofInstallation } from '../proof-installation.ts'
import type { Scenario } from '../scenario.ts'

/**
 * `before`, `after`: a change fails before or after Proxmox has carried it out. `late`: Proxmox carries it out after the client has
 * seen it fail. `reads`: for a while after the first change, each read fails at first.
 */
type TimestampPart = 'before' | 'after' | 'late' | 'reads'

interface Fault {
  moments: TimestampPart[]
  /** How many requests must fail for a read to fail: the client asks all three nodes, and one twice. @default 1 */
  requests?: number
  answer(socket: Duplex): Promise<Reply>
}

const closed = (socket: Duplex) => new Promise<Reply>((resolve) => socket.once('close', () => resolve(new Reply(null))))
const status = (code: number, reason: string) => () => Promise.reject(new PveFault(code, reason, { bare: true }))

const faults: Record<string, Fault> = {
  slow: { moments: ['late', 'after', 'reads'], answer: closed },
  dead: { moments: ['before', 'after', 'reads'], requests: 4, answer: (socket) => closed(socket.destroy()) },
  // 595 says that no connection to the node was made, so it never follows a change.
  595: { moments: ['before', 'reads'], answer: status(595, 'No route to host') },
  596: { moments: ['before', 'after', 'late', 'reads'], answer: status(596, 'Connection timed out') },
  'truncated body': {
    moments: ['before', 'after', 'reads'],
    requests: 4,
    answer: (socket) => closed(socket.end('HTTP/1.1 200 OK\r\nContent-Length: 90\r\n\r\n{"data":')),
  },
  'truncated JSON': { moments: ['after', 'reads'], answer: async () => new Reply(null, {}, '{"data":') },
}

/** The first leaves no trace but its task. Then: a new guest, a deleted one, a change without a task, a task that HA starts. */
const examples: Typed[] = [
  { worker: 'guest-power', line: 'vm reset web1' },
  { worker: 'vm-clone', line: 'vm clone debian-12-template name:web5' },
  { worker: 'guest-delete', line: 'vm delete db1' },
  { worker: 'node-network', line: 'node network pve3 vmbr1 type:bridge ports:eno2' },
  { worker: 'ha-move', line: 'ha migrate ha1 pve2' },
].map((example) => ({ ...example, situation: 'in order' }))
const lateSeconds = 12
/** Less than the three minutes after which `node network` rightly says that the node is not back. */
const readsFailSeconds = 120

/** The fault comes at each change of a job, and in the reads after it. */
export const proxmoxFaults: Scenario = {
  name: 'proxmox-faults',
  what: 'Proxmox is down, is slow or truncates its answers',
  cases: async ({ short }) => (short ? ['short'] : examples.map(({ line }) => line)),
  async run(name) {
    const example = examples.find(({ line }) => line === name) ?? examples[0]!
    const calm = await runCalmly(example)
    const changes = [...calm.outcome.effects.keys()]
    const points = Object.entries(faults)
      .flatMap(([kind, { moments }]) => moments.map((moment) => ({ kind, moment })))
      // Timeouts take real time.
      .filter(({ kind }) => kind !== 'slow' || example === examples[0])
      .filter(({ kind, moment }) => name !== 'short' || (kind === '596' && moment === 'late'))
      .flatMap((point) => (point.moment === 'reads' ? [0] : changes).map((change) => ({ ...point, change })))
    const failures: string[] = []
    for (const { kind, moment, change } of points) {
      let isInjected = false
      const answer = (socket: Duplex) => {
        isInjected = true
        return faults[kind]!.answer(socket)
      }
      const { before, outcome } = await runExample(example, (proof) => {
        void skipBackoff(proof)
        if (moment === 'reads') failReads(proof, { ...faults[kind]!, answer })
        else failChange(proof, answer, moment, change)
      })
      const found = faultsOf(outcome, calm.outcome, before)
      // A change that may have arrived is never sent again. Every other job must end as if nothing had happened.
      const isUnknown = moment === 'before' && kind !== '595' && outcome.end.endsWith('(outcome-unknown)')
      if (outcome.end !== calm.outcome.end && !isUnknown) found.push(`ended as "${outcome.end}"`)
      if (!isInjected) found.push('no request failed')
      if (found.length > 0)
        failures.push(`${example.line}: ${kind}, ${moment}, change ${change + 1}: ${found.join('; ')}`)
    }
    return { points: points.length, failures }
  },
}

function failChange(proof: ProofInstallation, answer: Fault['answer'], moment: TimestampPart, change: number): void {
  let count = 0
  proof.intercept = async ({ socket }, carryOut) => {
    if (count++ !== change) return carryOut()
    if (moment === 'after') await carryOut()
    return answer(socket).finally(() => {
      if (moment === 'late')
        proof.installation.sim.cluster.clock
          .sleep(lateSeconds)
          .then(carryOut)
          .catch((error) => proof.faults.push(error))
    })
  }
}

function failReads({ installation, effects }: ProofInstallation, { answer, requests = 1 }: Fault): void {
  const { cluster } = installation.sim
  const intercept = cluster.intercept!
  const counts = new Map<string, number>()
  let endsAt: number | undefined
  cluster.intercept = (call, carryOut) => {
    const count = counts.get(call.path) ?? 0
    if (call.method !== 'GET' || effects.length === 0 || count === requests) return intercept(call, carryOut)
    endsAt ??= cluster.clock.now() + readsFailSeconds
    if (cluster.clock.now() > endsAt) return intercept(call, carryOut)
    counts.set(call.path, count + 1)
    return answer(call.socket)
  }
}

/** BullMQ would wait 30 real seconds over the attempts of a job. Ends when the world is closed. */
async function skipBackoff({ redis, installation }: ProofInstallation): Promise<void> {
  const queue = openQueue(jobsQueue, { redis, prefix: 'proof' }, {})
  while (redis.status !== 'end') {
    await installation.sim.cluster.clock.sleep(16)
    await queue.promoteJobs().catch(() => {})
  }
}
