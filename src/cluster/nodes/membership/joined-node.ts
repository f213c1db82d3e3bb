/**
 * The second half of joining a host to a cluster (after start-join.ts). Waits until the new node has a vote and a
 * certificate, and creates the certificate if it is missing.
 *
 * We can't simply follow the join task as we do with other Proxmox tasks. It runs on the host, and along the way it
 * replaces the host's credentials and certificate and restarts its API. So we ask the other members whether the join
 * succeeded, and only use the task to explain a failure.
 *
 * The waits don't change the cluster, so they are safe to repeat after a crash. The only change is restarting pveproxy
 * (the node's API server), which is skipped if the node responds by then or a restart is already running.
 */
import { UserError } from '../../../core/errors.ts'
import { bootLimitMs } from '../../../core/evidence/node-boot.ts'
import { hasFailed } from '../../../core/evidence/task-exit.ts'
import { bestEffort, describeReason, type Observed, observe } from '../../../core/observed.ts'
import type { Secret } from '../../../core/secret.ts'
import type { Verified } from '../../../core/step-runner.ts'
import { requireSameCluster } from '../../../proxmox/cluster-identity.ts'
import type { Task } from '../../../proxmox/port.ts'
import { logInAsRoot, readFailure } from '../../hosts/root-login.ts'
import { isMember, type NodeMembership, readMembership } from './join-facts.ts'
import { readJoinInfo } from './join-info.ts'
import { explainJoinFailure, findJoinReasons, maxClockDifferenceSeconds } from './join-rules.ts'
import type { JoinContext, JoinNames, JoinTask } from './start-join.ts'

/** How long we wait for the new node's vote. On real hardware, the members see it after 8 to 14 s. */
const voteTimeoutMs = 180_000
const pollIntervalMs = 1000
/** How long we wait for a task to be listed, or for a responding API to present its new certificate. */
const appearTimeoutMs = 60_000
/**
 * How long we wait for pveproxy's old processes to exit. A join reloads pveproxy, and they keep running for 5 s after
 * the new ones start (PVE/Daemon.pm).
 */
const oldProcessesMs = 6000

/** How usable the API of a node with a vote is. Jobs store this, so renaming a key needs a migration. */
export interface ApiState {
  /** The certificate fingerprint that the other members have for the node. */
  fingerprint?: string
  /** Whether the API responds when proxied through another member, which verifies its certificate. */
  answers: boolean
  /** Whether the node presents that same certificate at its own address. */
  shown: boolean
  /** Whether a task that restarts the API may still be running. */
  isRestarting?: boolean
  /** The error of the Proxmox task, if it failed. */
  failure?: string | undefined
}

/** The types of task that restart the node's API: the join itself, and the repair in `createCertificate`. */
type RestartType = 'clusterjoin' | 'srvrestart'

/** The state of the API, and that of the task that restarts it. */
interface Restart {
  api: ApiState
  isTaskRunning: boolean
}

/** A host that has been told to join, or that is already a member. */
export class JoinedNode {
  readonly #context: JoinContext
  readonly #names: JoinNames
  readonly #host: string
  /** Undefined if the host was added before this attempt of the job. */
  readonly #task: JoinTask | undefined
  #savedLog: readonly string[] = []

  constructor(context: JoinContext, names: JoinNames, task: JoinTask | undefined) {
    this.#context = context
    this.#names = names
    this.#host = names.host
    this.#task = task
  }

  /**
   * Waits until another member sees the node's vote. We can't ask the node itself, because the join replaces its API
   * tokens.
   * @throws UserError with the reason if the Proxmox task fails, or `join-no-vote` on timeout
   */
  async waitForVote(): Promise<NodeMembership> {
    const { failure, reading } = await this.#poll(
      () => this.#readVote(),
      (vote) => hasVote(vote.reading) || vote.failure !== undefined,
      voteTimeoutMs,
    )
    if (hasVote(reading)) return reading.value
    if (failure !== undefined) throw this.#explainFailure(failure, reading)

    const raw = reading.isKnown ? undefined : describeReason(reading.reason, this.#context.job.language)
    throw new UserError('join-no-vote', { ...this.#names, seconds: voteTimeoutMs / 1000 }, { raw })
  }

  /** Waits for the API of a node that has just joined. Returns its state even if it never becomes usable. */
  async waitForApiAfterJoin(): Promise<ApiState> {
    const api = await this.#waitForRestart('clusterjoin', hasRestartEnded)
    if (!api.answers) return api

    // Sleep until pveproxy's old processes are gone. They still present the previous certificate, which would make the
    // next command fail with status 596. Polling can't prove they are gone, since any request may hit a new one.
    await this.#context.pollUntil(async () => undefined, { intervalMs: pollIntervalMs, timeoutMs: oldProcessesMs })
    return this.#waitForCertificate(api)
  }

  /** Waits for the API of a node that joined before this job. Returns its state even if it never becomes usable. */
  waitForMemberApi(): Promise<ApiState> {
    // If the API is down and the join task has ended, nothing is about to create the certificate, so don't wait for it.
    const isWaitFutile = ({ api, isTaskRunning }: Restart) => !api.answers && !isTaskRunning
    return this.#waitForRestart('clusterjoin', (restart) => hasRestartEnded(restart) || isWaitFutile(restart))
  }

  /**
   * Restarts pveproxy on the node, which makes it create the missing certificate, and waits for the restart to finish.
   * @param joinFailure the error of the join task, if it failed
   * @throws UserError `join-without-certificate`, with shell commands for a manual repair, if that doesn't help
   */
  async createCertificate(joinFailure: string | undefined): Promise<Verified<ApiState>> {
    const { step } = this.#context
    const missingCertificateError = new UserError('join-without-certificate', this.#names, { raw: joinFailure })

    const restartProxy = this.#findWayToRestartProxy()
    if (!restartProxy) throw missingCertificateError

    try {
      await step.change('repair', {
        call: `POST /nodes/${this.#host}/services/pveproxy/restart`,
        id: this.#host,
        isDone: async () => (await this.#readApi()).answers || isRunning(await this.#findTask('srvrestart')),
        send: restartProxy,
        appearTimeoutMs,
      })
    } catch (error) {
      throw error instanceof UserError ? missingCertificateError : error
    }

    const api = await step.verify('repaired', () => this.#waitForApiAfterRepair())
    if (!api.fingerprint) throw missingCertificateError
    return api
  }

  /** Reads the join task before the vote, because the vote may arrive just before the task fails. */
  async #readVote(): Promise<{ failure: string | undefined; reading: Observed<NodeMembership | undefined> }> {
    const task = this.#task
    const failure = task ? await readFailure(task.client, task.upid) : undefined
    if (task) await this.#saveLog(task)

    return { failure, reading: await observe(readMembership(this.#context.proxmox, this.#host)) }
  }

  /** Saves the task's log with the job, because the cluster can't read that log if the join fails. */
  async #saveLog({ client, upid }: JoinTask): Promise<void> {
    const request = client.taskLog(upid, { start: 0, limit: 0 }, { wait: 'probe' })
    const log = await bestEffort(request, 'the log only adds detail')
    if (!log || log.lines.length === this.#savedLog.length) return

    await this.#context.saveTaskLog(upid, log.lines)
    this.#savedLog = log.lines
  }

  #explainFailure(failure: string, membership: Observed<NodeMembership | undefined>): UserError {
    const names = this.#names
    const messages = [failure, ...findJoinReasons(this.#savedLog)]
    const raw = messages.join('; ')
    // If corosync already lists the host, the join failed halfway and has to be undone by hand.
    if (membership.isKnown && membership.value?.listed) return new UserError('join-half-done', names, { raw })

    // Use `unchecked`, because the available values depend on which pattern matched Proxmox's message.
    const { code, values } = explainJoinFailure(messages)
    return UserError.unchecked(code, { ...names, place: names.member, ...values }, { raw })
  }

  /** Returns `undefined` if we have no root access, which takes the join task's client or a configured password. */
  #findWayToRestartProxy(): (() => Promise<unknown>) | undefined {
    const client = this.#task?.client
    if (client) return () => client.restartService(this.#host, 'pveproxy')

    const password = this.#context.root.password({ host: this.#host })
    if (password) return () => this.#logInAndRestartProxy(password)

    return undefined
  }

  async #logInAndRestartProxy(password: Secret): Promise<void> {
    const { root, proxmox } = this.#context
    const client = await logInAsRoot(root, { host: this.#host }, password, this.#names)
    try {
      await requireSameCluster(client, proxmox, this.#host)
      await client.restartService(this.#host, 'pveproxy')
    } finally {
      await client.close()
    }
  }

  async #waitForApiAfterRepair(): Promise<ApiState> {
    const api = await this.#waitForRestart('srvrestart', hasRestartEnded)
    return api.answers ? this.#waitForCertificate(api) : api
  }

  /** Waits for a task that restarts the API. A slow start gets as much time as a boot. */
  async #waitForRestart(type: RestartType, isFinal: (restart: Restart) => boolean): Promise<ApiState> {
    const { api } = await this.#poll(() => this.#readRestart(type), isFinal, bootLimitMs)
    return api
  }

  /** Waits until the node presents the certificate that the other members have for it. */
  async #waitForCertificate(api: ApiState): Promise<ApiState> {
    const { fingerprint } = api
    if (api.shown || fingerprint === undefined) return api

    const presentsCertificate = () => this.#context.root.shows(this.#host, fingerprint)
    return { ...api, shown: await this.#poll(presentsCertificate, (isShown) => isShown, appearTimeoutMs) }
  }

  /** Reads the tasks before the API, so that a response is known to come from the restarted API. */
  async #readRestart(type: RestartType): Promise<Restart> {
    const task = await this.#findTask(type)
    const isRestarting = await this.#mayBeRestarting()
    const api = await this.#readApi()

    if (task && hasFailed(task)) return { api: { ...api, failure: task.exit }, isTaskRunning: false }
    return { api: { ...api, isRestarting }, isTaskRunning: isRunning(task) }
  }

  async #readApi(): Promise<ApiState> {
    const { proxmox, root } = this.#context
    const viaOtherNodes = { avoid: [this.#host] }

    const info = await observe(readJoinInfo(proxmox, undefined, viaOtherNodes))
    const member = info.isKnown ? info.value?.members.find(({ name }) => name === this.#host) : undefined
    if (!member?.fingerprint) return { answers: false, shown: false }

    const [version, shown] = await Promise.all([
      observe(proxmox.nodeVersion(this.#host, viaOtherNodes)),
      root.shows(this.#host, member.fingerprint),
    ])
    return { fingerprint: member.fingerprint, answers: version.isKnown, shown }
  }

  /** Returns this job's task that restarts the API, if it is listed yet. The other members list it after a delay. */
  async #findTask(type: RestartType): Promise<Task | undefined> {
    const { proxmox, job } = this.#context
    const request = proxmox.clusterTasks({ avoid: [this.#host] })
    const tasks = await bestEffort(request, 'the vote and the API prove the join', [])

    // Ignore tasks that started before this job was requested, because they belong to earlier jobs. The host's
    // clock may be ahead, which makes an earlier task look recent, so take the newest.
    const earliestStart = job.ordered.at - maxClockDifferenceSeconds
    return tasks
      .filter((task) => task.node === this.#host && task.type === type && restartsApi(task))
      .toSorted((a, b) => b.starttime - a.starttime)
      .find((task) => task.starttime >= earliestStart)
  }

  /**
   * Returns whether a task that restarts the API is running, or we can't tell. This uses the node's own task list,
   * because the cluster-wide one lags.
   */
  async #mayBeRestarting(): Promise<boolean> {
    const tasks = await observe(this.#context.proxmox.tasks(this.#host, { source: 'active' }, { avoid: [this.#host] }))
    return !tasks.isKnown || tasks.value.some((task) => restartsApi(task) && task.endtime === undefined)
  }

  /** Calls `read` until its result is final, and returns that result. On timeout, returns the current result. */
  async #poll<T>(read: () => Promise<T>, isFinal: (result: T) => boolean, timeoutMs: number): Promise<T> {
    const readIfFinal = async (): Promise<T | undefined> => {
      const result = await read()
      return isFinal(result) ? result : undefined
    }
    const finalResult = await this.#context.pollUntil(readIfFinal, { intervalMs: pollIntervalMs, timeoutMs })
    return finalResult ?? read()
  }
}

/** Returns whether the node is known to have a vote. It only counts if the cluster has quorum. */
function hasVote(reading: Observed<NodeMembership | undefined>): reading is { isKnown: true; value: NodeMembership } {
  return reading.isKnown && isMember(reading.value) && reading.value.quorate
}

/**
 * Returns whether the task has failed, or has finished and the API responds. A response alone isn't enough, because the
 * API also responds just before it is restarted.
 */
function hasRestartEnded({ api, isTaskRunning }: Restart): boolean {
  if (api.failure !== undefined) return true
  return api.answers && !api.isRestarting && !isTaskRunning
}

const isRunning = (task: Task | undefined): boolean => task !== undefined && task.exit === undefined

const restartsApi = ({ type, id }: Task): boolean =>
  type === 'clusterjoin' || (type === 'srvrestart' && id === 'pveproxy')
