/**
 * A scenario of `npm run proof` that makes requests to Proxmox fail while a job is running.
 *
 * Each example command runs once undisturbed, and then once for each combination of a fault (such as a timeout or a
 * truncated response), its timing and the change request that it hits. The job must never repeat a change that may have
 * arrived, and must report its outcome truthfully.
 */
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
 * When the fault occurs:
 * - `before`, `after`: a change request fails before or after Proxmox has carried it out.
 * - `late`: Proxmox carries out the change after the client has seen the request fail.
 * - `reads`: for a while after the first change, the first attempt to read each path fails.
 */
type FaultTiming = 'before' | 'after' | 'late' | 'reads'

interface Fault {
  moments: FaultTiming[]
  /**
   * How many requests must fail for one read to fail. After some faults the client tries all three nodes, one of them
   * twice.
   * @default 1
   */
  requests?: number
  /** Produces the faulty response in place of the real one. */
  answer(socket: Duplex): Promise<Reply>
}

/** Sends no response, and resolves once the connection has closed. */
const waitForClose = (socket: Duplex) =>
  new Promise<Reply>((resolve) => socket.once('close', () => resolve(new Reply(null))))
const failWithStatus = (code: number, reason: string) => () =>
  Promise.reject(new PveFault(code, reason, { bare: true }))

const faults: Record<string, Fault> = {
  slow: { moments: ['late', 'after', 'reads'], answer: waitForClose },
  dead: { moments: ['before', 'after', 'reads'], requests: 4, answer: (socket) => waitForClose(socket.destroy()) },
  // Status 595 means that no connection to the node was made, so it never follows a change that was carried out.
  595: { moments: ['before', 'reads'], answer: failWithStatus(595, 'No route to host') },
  596: { moments: ['before', 'after', 'late', 'reads'], answer: failWithStatus(596, 'Connection timed out') },
  'truncated body': {
    moments: ['before', 'after', 'reads'],
    requests: 4,
    answer: (socket) => waitForClose(socket.end('HTTP/1.1 200 OK\r\nContent-Length: 90\r\n\r\n{"data":')),
  },
  'truncated JSON': { moments: ['after', 'reads'], answer: async () => new Reply(null, {}, '{"data":') },
}

/**
 * The commands to test, one for each kind of change. In order: one that leaves no trace except its task, a new guest, a
 * deleted guest, a change without a task, and a task that HA starts.
 */
const examples: Typed[] = [
  { worker: 'guest-power', line: 'vm reset web1' },
  { worker: 'vm-clone', line: 'vm clone debian-12-template name:web5' },
  { worker: 'guest-delete', line: 'vm delete db1' },
  { worker: 'node-network', line: 'node network pve3 vmbr1 type:bridge ports:eno2' },
  { worker: 'ha-move', line: 'ha migrate ha1 pve2' },
].map((example) => ({ ...example, situation: 'in order' }))
/** How long after the failure Proxmox carries out a `late` change. */
const lateSeconds = 12
/**
 * How long reads keep failing. This must be less than the three minutes after which `node network` correctly reports
 * that the node hasn't come back.
 */
const readsFailSeconds = 120

/** The `proxmox-faults` scenario. Each case is one example command. */
export const proxmoxFaults: Scenario = {
  name: 'proxmox-faults',
  what: 'Proxmox is down, is slow or truncates its answers',
  cases: async ({ short }) => (short ? ['short'] : examples.map(({ line }) => line)),
  async run(name) {
    const example = examples.find(({ line }) => line === name) ?? examples[0]!
    const baseline = await runCalmly(example)
    const changes = [...baseline.outcome.effects.keys()]
    const points = Object.entries(faults)
      .flatMap(([kind, { moments }]) => moments.map((moment) => ({ kind, moment })))
      // Timeouts take real time, so try them only with the first example.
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
      const problems = faultsOf(outcome, baseline.outcome, before)
      // A change that may have arrived is never sent again, so its job may report an unknown outcome. Every other job
      // must finish as if nothing had happened.
      const isUnknown = moment === 'before' && kind !== '595' && outcome.end.endsWith('(outcome-unknown)')
      if (outcome.end !== baseline.outcome.end && !isUnknown) problems.push(`ended as "${outcome.end}"`)
      if (!isInjected) problems.push('no request failed')
      if (problems.length > 0)
        failures.push(`${example.line}: ${kind}, ${moment}, change ${change + 1}: ${problems.join('; ')}`)
    }
    return { points: points.length, failures }
  },
}

/** Makes one of the job's change requests fail. `change` is its index, counting from 0. */
function failChange(proof: ProofInstallation, answer: Fault['answer'], moment: FaultTiming, change: number): void {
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

/** Makes the first `requests` reads of each path fail, once the job has made a change and for `readsFailSeconds`. */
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

/**
 * Keeps promoting delayed jobs, because BullMQ would otherwise wait a total of 30 real seconds between a job's
 * attempts. Returns when the test's Redis connection is closed.
 */
async function skipBackoff({ redis, installation }: ProofInstallation): Promise<void> {
  const queue = openQueue(jobsQueue, { redis, prefix: 'proof' }, {})
  while (redis.status !== 'end') {
    await installation.sim.cluster.clock.sleep(16)
    await queue.promoteJobs().catch(() => {})
  }
}
