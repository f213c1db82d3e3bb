/**
 * The second half of joining a host to a cluster: waits until the new node has a vote and a certificate, and repairs a
 * missing certificate.
 *
 * The join cannot be followed like other Proxmox tasks. It runs on the host, and replaces that host's logins and
 * certificate and restarts its API while it does. So success is read from the other members, and the task only explains
 * a failure.
 *
 * The waits only read, so a crash repeats them harmlessly. The one write, the restart of pveproxy (the node's API
 * server), is skipped if the node answers by then, or if that restart is running.
 */
import { UserError } from '../../../core/errors.ts'
import { bootLimitMs } from '../../../core/evidence/node-boot.ts'
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import { bestEffort, describeReason, observe } from '../../../core/observed.ts'
import { requireSameCluster } from '../../../proxmox/cluster-identity.ts'
import type { Task } from '../../../proxmox/port.ts'
import { logInAsRoot, readFailure } from '../../hosts/root-login.ts'
import { isMember, type NodeMembership, readMembership } from './join-facts.ts'
import { explainJoinFailure, findJoinReasons, maxClockDifferenceSeconds } from './join-rules.ts'
import type { JoinContext, JoinNames, JoinTask } from './start-join.ts'

/** On real hardware it takes 8 to 14 s until the members see the vote of a new node. */
const voteTimeoutMs = 180_000
const pollIntervalMs = 1000
/** How long a task may take to be listed, and a certificate to be shown by an API that answers. */
const appearTimeoutMs = 60_000
/** A join reloads pveproxy, whose old workers keep running for 5 s after the new ones start (PVE/Daemon.pm). */
const oldWorkersMs = 6000

/**
 * Waits until another member sees the vote of the node. The node itself cannot be asked, since the join replaces its tokens.
 * @throws UserError with the reason if the Proxmox task fails, `join-no-vote`
 */
export async function waitForVote(context: JoinContext, names: JoinNames, task: JoinTask | undefined) {
  const { payload, proxmox, pollUntil } = context
  let log: readonly string[] = []
  let unreadReason: string | undefined

  const checkVote = async () => {
    const failure = task && (await readFailure(task.client, task.upid))
    if (task) log = await saveLog(context, task, log)

    // The vote is read after the task, since it may arrive just before the task fails.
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

/** The cluster cannot read the task's log unless the join succeeds, so the job stores it. Returns the latest lines. */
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
  if (membership?.listed) return new UserError('join-half-done', names, { raw })

  // Which values there are depends on the pattern that matches Proxmox's message.
  const { code, values } = explainJoinFailure(messages)
  return UserError.unchecked(code, { ...names, place: names.member, ...values }, { raw })
}

/** What a node with a vote needs to be complete. */
export interface JoinedNode {
  /** Certificate fingerprint that the other members know. */
  fingerprint?: string
  /** Whether its API answers through another member, which checks the certificate. */
  answers: boolean
  /** Whether its own address shows the same certificate. */
  shown: boolean
  /** A task that restarts its API is not known to have ended. */
  isRestarting?: boolean
  /** The error of the Proxmox task. */
  failure?: string
}

/** The task that restarts the node's API: the join itself, or the repair. */
type RestartingTask = 'clusterjoin' | 'srvrestart'

/**
 * Waits until the task has ended and the node's API answers, or until the task has failed. An API that is about to be
 * restarted still answers, and one that starts slowly gets as long as in a boot.
 */
export async function waitUntilComplete(
  context: JoinContext,
  type: RestartingTask,
  { wasMember = false } = {},
): Promise<JoinedNode> {
  const { payload, root, pollUntil } = context
  let node: JoinedNode = { answers: false, shown: false }

  const checkComplete = async (): Promise<'ended' | undefined> => {
    // The node is read after its tasks, so that the answer is that of the restarted API.
    const exit = await readTaskStatus(context, type)
    const isRestarting = await mayBeRestarting(context)
    node = { ...(await readJoinedNode(context)), isRestarting }

    const hasEnded = exit !== undefined && exit !== 'running'
    if (hasEnded && !hasSucceeded({ exit })) {
      node = { ...node, failure: exit, isRestarting: false }
      return 'ended'
    }
    // No task is about to create the certificate of a node that joined earlier.
    if (wasMember && !node.answers && exit !== 'running') return 'ended'
    return node.answers && !isRestarting && exit !== 'running' ? 'ended' : undefined
  }
  await pollUntil(checkComplete, { intervalMs: pollIntervalMs, timeoutMs: bootLimitMs })

  const { fingerprint, answers, shown } = node
  if (fingerprint === undefined || !answers || wasMember) return node

  // An old worker shows the former certificate, so the next command would fail on it with 596. No read can prove that
  // they are gone, since each may reach a new one by chance.
  if (type === 'clusterjoin')
    await pollUntil(async () => undefined, { intervalMs: pollIntervalMs, timeoutMs: oldWorkersMs })
  if (shown) return node

  const checkShown = async (): Promise<'shown' | undefined> =>
    (await root.shows(payload.host, fingerprint)) ? 'shown' : undefined
  const polling = { intervalMs: pollIntervalMs, timeoutMs: appearTimeoutMs }
  return { ...node, shown: (await pollUntil(checkShown, polling)) === 'shown' }
}

const restartsApi = ({ type, id }: Task): boolean =>
  type === 'clusterjoin' || (type === 'srvrestart' && id === 'pveproxy')

/** Only the node itself lists its tasks without a delay. */
async function mayBeRestarting({ payload: { host }, proxmox }: JoinContext): Promise<boolean> {
  const tasks = await observe(proxmox.tasks(host, { source: 'active' }, { avoid: [host] }))
  return !tasks.isKnown || tasks.value.some((task) => restartsApi(task) && task.endtime === undefined)
}

async function readJoinedNode({ payload: { host }, proxmox, root }: JoinContext): Promise<JoinedNode> {
  const viaOtherNodes = { avoid: [host] }
  const info = await observe(proxmox.joinInfo(undefined, viaOtherNodes))
  const fingerprint = info.isKnown && info.value?.members.find(({ name }) => name === host)?.fingerprint
  if (!fingerprint) return { answers: false, shown: false }

  const [version, showsCertificate] = await Promise.all([
    observe(proxmox.nodeVersion(host, viaOtherNodes)),
    root.shows(host, fingerprint),
  ])
  return { fingerprint, answers: version.isKnown, shown: showsCertificate }
}

/** Reads the exit status of the task, or `running`. Other members list the task only after a delay. */
async function readTaskStatus(
  { payload: { host }, proxmox, job }: JoinContext,
  type: RestartingTask,
): Promise<string | undefined> {
  const tasks = await bestEffort(proxmox.clusterTasks({ avoid: [host] }), 'the vote and the API prove the join')

  // Older tasks belong to earlier jobs.
  const earliestStart = job.ordered.at - maxClockDifferenceSeconds
  const task = tasks?.find(
    (listed) =>
      listed.node === host && listed.type === type && restartsApi(listed) && listed.starttime >= earliestStart,
  )
  return task && (task.exit ?? 'running')
}

/**
 * Restarts pveproxy on the node, which creates its missing certificate, and waits for the end of that task.
 * @throws UserError `join-without-certificate`, with the commands to paste, if that does not help
 */
export async function createCertificate(
  context: JoinContext,
  names: JoinNames,
  { task, failure }: { task: JoinTask | undefined; failure: string | undefined },
): Promise<JoinedNode> {
  const { applyOnce, runStep, root } = context
  const { host } = names
  const refusal = new UserError('join-without-certificate', names, { raw: failure })

  const password = root.password({ host })
  if (!task && !password) throw refusal

  async function restartProxy(): Promise<void> {
    const client = task?.client ?? (await logInAsRoot(root, { host }, password!, names))
    try {
      if (!task) await requireSameCluster(client, context.proxmox, host)
      await client.restartService(host, 'pveproxy')
    } finally {
      // The client of the join task is closed by the worker.
      if (!task) await client.close()
    }
  }

  try {
    await applyOnce('repair', {
      call: `POST /nodes/${host}/services/pveproxy/restart`,
      id: host,
      isDone: async () =>
        (await readJoinedNode(context)).answers || (await readTaskStatus(context, 'srvrestart')) === 'running',
      send: restartProxy,
      appearTimeoutMs,
    })
  } catch (error) {
    throw error instanceof UserError ? refusal : error
  }

  const node = await runStep('repaired', () => waitUntilComplete(context, 'srvrestart'))
  if (!node.fingerprint) throw refusal
  return node
}
