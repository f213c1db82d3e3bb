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
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import { bestEffort, describeReason, observe } from '../../../core/observed.ts'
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
 * How long we wait for pveproxy's old workers to exit. A join reloads pveproxy, and they keep running for 5 s after the
 * new ones start (PVE/Daemon.pm).
 */
const oldWorkersMs = 6000

/**
 * Waits until another member sees the node's vote. We can't ask the node itself, because the join replaces its API
 * tokens.
 * @throws UserError with the reason if the Proxmox task fails, or `join-no-vote` on timeout.
 */
export async function waitForVote(context: JoinContext, names: JoinNames, task: JoinTask | undefined) {
  const { payload, proxmox, pollUntil } = context
  let log: readonly string[] = []
  let unreadReason: string | undefined

  const checkVote = async () => {
    const failure = task && (await readFailure(task.client, task.upid))
    if (task) log = await saveLog(context, task, log)

    // Check the vote after the task, because the vote may arrive just before the task fails.
    const reading = await observe(readMembership(proxmox, payload.host))
    unreadReason = reading.isKnown ? undefined : describeReason(reading.reason, context.job.language)
    const membership = reading.isKnown ? reading.value : undefined
    if (isMember(membership) && membership.quorate) return membership

    if (failure !== undefined) throw explainFailure(failure, log, membership, names)
    return undefined
  }

  const membership = await pollUntil(checkVote, { intervalMs: pollIntervalMs, timeoutMs: voteTimeoutMs })
  if (membership) return membership

  throw new UserError('join-no-vote', { ...names, seconds: voteTimeoutMs / 1000 }, { raw: unreadReason })
}

/**
 * Saves the task's log with the job and returns the latest lines. The cluster can't read that log if the join fails.
 */
async function saveLog(
  { saveTaskLog }: JoinContext,
  { client, upid }: JoinTask,
  savedLines: readonly string[],
): Promise<readonly string[]> {
  const log = await bestEffort(
    client.taskLog(upid, { start: 0, limit: 0 }, { wait: 'probe' }),
    'the log only adds detail',
  )
  if (!log || log.lines.length === savedLines.length) return savedLines

  await saveTaskLog(upid, log.lines)
  return log.lines
}

function explainFailure(
  failure: string,
  log: readonly string[],
  membership: NodeMembership | undefined,
  names: JoinNames,
): UserError {
  const messages = [failure, ...findJoinReasons(log)]
  const raw = messages.join('; ')
  // If corosync already lists the host, the join failed halfway and has to be undone by hand.
  if (membership?.listed) return new UserError('join-half-done', names, { raw })

  // Use `unchecked`, because the available values depend on which pattern matched Proxmox's message.
  const { code, values } = explainJoinFailure(messages)
  return UserError.unchecked(code, { ...names, place: names.member, ...values }, { raw })
}

/** The state of a node that has a vote, but may not be fully usable yet. */
export interface JoinedNode {
  /** The certificate fingerprint that the other members have for the node. */
  fingerprint?: string
  /** Whether the node's API responds when proxied through another member, which verifies its certificate. */
  answers: boolean
  /** Whether the node presents that same certificate at its own address. */
  shown: boolean
  /** Whether a task that restarts the node's API may still be running. */
  isRestarting?: boolean
  /** The error of the Proxmox task, if it failed. */
  failure?: string
}

/** The types of task that restart the node's API: the join itself, and the repair in `createCertificate`. */
type RestartingTask = 'clusterjoin' | 'srvrestart'

/**
 * Waits for the node to become usable, and returns its last known state even on timeout:
 *
 * 1. Wait until the task has finished and the API responds, or until the task fails. A response alone isn't enough,
 *    because the API also responds just before it is restarted. A slow start gets as much time as a boot.
 * 2. After a join, wait for pveproxy's old workers to exit.
 * 3. Wait until the node presents its new certificate.
 *
 * With `wasMember` (the node joined before this job), only the first phase runs.
 */
export async function waitUntilComplete(
  context: JoinContext,
  type: RestartingTask,
  { wasMember = false } = {},
): Promise<JoinedNode> {
  const { payload, root, pollUntil } = context
  let node: JoinedNode = { answers: false, shown: false }

  const checkComplete = async (): Promise<'ended' | undefined> => {
    // Check the node after its tasks, so that a response is known to come from the restarted API.
    const exit = await readTaskStatus(context, type)
    const isRestarting = await mayBeRestarting(context)
    node = { ...(await readJoinedNode(context)), isRestarting }

    const hasEnded = exit !== undefined && exit !== 'running'
    if (hasEnded && !hasSucceeded({ exit })) {
      node = { ...node, failure: exit, isRestarting: false }
      return 'ended'
    }
    // If the node joined earlier, no task is about to create its certificate, so there is no point in waiting.
    if (wasMember && !node.answers && exit !== 'running') return 'ended'
    return node.answers && !isRestarting && exit !== 'running' ? 'ended' : undefined
  }
  await pollUntil(checkComplete, { intervalMs: pollIntervalMs, timeoutMs: bootLimitMs })

  const { fingerprint, answers, shown } = node
  if (fingerprint === undefined || !answers || wasMember) return node

  // Sleep until the old workers are gone. They still present the previous certificate, which would make the next
  // command fail with status 596. Polling can't prove they are gone, since any request may happen to hit a new one.
  if (type === 'clusterjoin')
    await pollUntil(async () => undefined, { intervalMs: pollIntervalMs, timeoutMs: oldWorkersMs })
  if (shown) return node

  const checkShown = async (): Promise<'shown' | undefined> =>
    // `root.shows` connects to the host and checks whether it presents the certificate with this fingerprint.
    (await root.shows(payload.host, fingerprint)) ? 'shown' : undefined
  const polling = { intervalMs: pollIntervalMs, timeoutMs: appearTimeoutMs }
  return { ...node, shown: (await pollUntil(checkShown, polling)) === 'shown' }
}

const restartsApi = ({ type, id }: Task): boolean =>
  type === 'clusterjoin' || (type === 'srvrestart' && id === 'pveproxy')

/**
 * Returns whether a task that restarts the API is running, or we can't tell. This uses the node's own task list,
 * because the cluster-wide one lags.
 */
async function mayBeRestarting({ payload: { host }, proxmox }: JoinContext): Promise<boolean> {
  const tasks = await observe(proxmox.tasks(host, { source: 'active' }, { avoid: [host] }))
  return !tasks.isKnown || tasks.value.some((task) => restartsApi(task) && task.endtime === undefined)
}

async function readJoinedNode({ payload: { host }, proxmox, root }: JoinContext): Promise<JoinedNode> {
  const viaOtherNodes = { avoid: [host] }
  const info = await observe(readJoinInfo(proxmox, undefined, viaOtherNodes))
  const fingerprint = info.isKnown && info.value?.members.find(({ name }) => name === host)?.fingerprint
  if (!fingerprint) return { answers: false, shown: false }

  const [version, showsCertificate] = await Promise.all([
    observe(proxmox.nodeVersion(host, viaOtherNodes)),
    root.shows(host, fingerprint),
  ])
  return { fingerprint, answers: version.isKnown, shown: showsCertificate }
}

/** Returns the task's exit status, `running`, or `undefined` if it isn't found. Other members list it after a delay. */
async function readTaskStatus(
  { payload: { host }, proxmox, job }: JoinContext,
  type: RestartingTask,
): Promise<string | undefined> {
  const tasks = await bestEffort(proxmox.clusterTasks({ avoid: [host] }), 'the vote and the API prove the join')

  // Ignore tasks that started before this job was requested, because they belong to earlier jobs. The host's
  // clock may be ahead, which makes an earlier task look recent, so take the newest.
  const earliestStart = job.ordered.at - maxClockDifferenceSeconds
  const task = tasks
    ?.toSorted((a, b) => b.starttime - a.starttime)
    .find(
      (listed) =>
        listed.node === host && listed.type === type && restartsApi(listed) && listed.starttime >= earliestStart,
    )
  return task && (task.exit ?? 'running')
}

/**
 * Restarts pveproxy on the node, which makes it create the missing certificate, and waits for the restart to finish.
 * @throws UserError `join-without-certificate`, with shell commands for a manual repair, if that doesn't help.
 */
export async function createCertificate(
  context: JoinContext,
  names: JoinNames,
  { task, failure }: { task: JoinTask | undefined; failure: string | undefined },
): Promise<JoinedNode> {
  const { step, root } = context
  const { host } = names
  const missingCertificateError = new UserError('join-without-certificate', names, { raw: failure })

  // We need root access, either through the join task's client or with a configured password.
  const password = root.password({ host })
  if (!task && !password) throw missingCertificateError

  async function restartProxy(): Promise<void> {
    const client = task?.client ?? (await logInAsRoot(root, { host }, password!, names))
    try {
      if (!task) await requireSameCluster(client, context.proxmox, host)
      await client.restartService(host, 'pveproxy')
    } finally {
      // Only close a client that we opened here. The worker closes the one that belongs to the join task.
      if (!task) await client.close()
    }
  }

  try {
    await step.change('repair', {
      call: `POST /nodes/${host}/services/pveproxy/restart`,
      id: host,
      isDone: async () =>
        (await readJoinedNode(context)).answers || (await readTaskStatus(context, 'srvrestart')) === 'running',
      send: restartProxy,
      appearTimeoutMs,
    })
  } catch (error) {
    throw error instanceof UserError ? missingCertificateError : error
  }

  const node = await step.run('repaired', () => waitUntilComplete(context, 'srvrestart'))
  if (!node.fingerprint) throw missingCertificateError
  return node
}
