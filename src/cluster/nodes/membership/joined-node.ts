import { Refused } from '../../../core/errors.ts'
import { isSuccess, logInAsRoot, readFailure } from '../root-login.ts'
import { type Membership, readMembership } from './join-facts.ts'
import { explainJoinFailure, findJoinReasons, maxClockDifferenceSeconds } from './join-rules.ts'
import type { JoinContext, JoinNames, JoinTask } from './start-join.ts'

/** On real hardware it takes 8 to 14 s until the members see the vote of a new node. */
const voteWithinMs = 180_000
/** After the vote Proxmox creates the node's certificate and restarts its API. */
export const completeWithinMs = 60_000

export const isMember = (membership: Membership | undefined): membership is Membership =>
  membership?.online === true && membership.votes > 0

/**
 * Waits until another member sees the vote of the node. The node itself cannot be asked, since the join replaces its tokens.
 * @throws Refused with the reason if the Proxmox task fails, `join-no-vote`
 */
export async function waitForVote(context: JoinContext, names: JoinNames, task: JoinTask | undefined) {
  const { payload, proxmox, until } = context
  let log: readonly string[] = []
  const look = async () => {
    const failure = task && (await readFailure(task.client, task.upid))
    if (task) log = await saveLog(context, task, log)
    // Read after the task, since the vote may arrive just before the task fails.
    const membership = await readMembership(proxmox, payload.host).catch(() => undefined)
    if (isMember(membership) && membership.quorate) return membership
    if (task && failure !== undefined) throw explainFailure(failure, log, membership, names)
    return undefined
  }
  const membership = await until(look, { everyMs: 1000, withinMs: voteWithinMs })
  if (!membership) throw new Refused('join-no-vote', { ...names, seconds: voteWithinMs / 1000 })
  return membership
}

/** The cluster cannot read this log unless the join succeeds, so the job keeps it. Returns the newest one known. */
async function saveLog(
  { saveTaskLog }: JoinContext,
  { client, upid }: JoinTask,
  known: readonly string[],
): Promise<readonly string[]> {
  const log = await client.taskLog(upid, { start: 0, limit: 0 }, { timeoutMs: 2500 }).catch(() => undefined)
  if (!log || log.lines.length === known.length) return known
  await saveTaskLog(upid, log.lines)
  return log.lines
}

function explainFailure(
  failure: string,
  log: readonly string[],
  membership: Membership | undefined,
  names: JoinNames,
): Refused {
  const reasons = findJoinReasons(log)
  const raw = [failure, ...reasons].join('; ')
  if (membership?.listed) return new Refused('join-half-done', names, { raw })
  const { code, values } = explainJoinFailure([failure, ...reasons])
  return new Refused(code, { ...names, place: names.member, ...values }, { raw })
}

/** What a node with a vote needs to be complete. */
export interface JoinedNode {
  /** Certificate fingerprint that the other members know. */
  fingerprint?: string
  /** Whether its API answers through another member, which checks the certificate. */
  answers: boolean
  /** Whether its own address shows the same certificate. */
  shown: boolean
  /** The error of the Proxmox task. */
  failure?: string
}

/** Waits until the node is complete. With `watchesTask`, no longer than until the Proxmox task of the join has failed. */
export async function waitUntilComplete(
  context: JoinContext,
  withinMs: number,
  { watchesTask = true } = {},
): Promise<JoinedNode> {
  let node: JoinedNode = { answers: false, shown: false }
  const look = async () => {
    node = await readJoinedNode(context)
    const exit = watchesTask ? await readExit(context) : undefined
    if (exit === 'running') return undefined
    if (exit !== undefined && !isSuccess(exit)) node.failure = exit
    return node.failure !== undefined || (node.answers && node.shown) || undefined
  }
  await context.until(look, { everyMs: 1000, withinMs })
  return node
}

async function readJoinedNode({ payload: { host }, proxmox, root }: JoinContext): Promise<JoinedNode> {
  const others = { avoid: [host] }
  const info = await proxmox.joinInfo(undefined, others).catch(() => undefined)
  const fingerprint = info?.members.find(({ name }) => name === host)?.fingerprint
  if (!fingerprint) return { answers: false, shown: false }
  const version = proxmox.nodeVersion(host, others).catch(() => undefined)
  const [answer, shown] = await Promise.all([version, root.shows(host, fingerprint)])
  return { fingerprint, answers: answer !== undefined, shown }
}

/**
 * How the Proxmox task ended, or `running`. Other members report it with a delay (undefined until then). Older tasks
 * belong to earlier jobs.
 */
async function readExit({ payload: { host }, proxmox, job }: JoinContext): Promise<string | undefined> {
  const tasks = await proxmox.clusterTasks({ avoid: [host] }).catch(() => [])
  const since = job.ordered.at - maxClockDifferenceSeconds
  const task = tasks.find((one) => one.node === host && one.type === 'clusterjoin' && one.starttime >= since)
  return task && (task.exit ?? 'running')
}

/**
 * Restarts pveproxy on the node, which creates its missing certificate.
 * @throws Refused `join-without-certificate`, with the commands to paste, if that does not help
 */
export async function createCertificate(
  context: JoinContext,
  names: JoinNames,
  { task, failure: raw }: { task: JoinTask | undefined; failure: string | undefined },
): Promise<JoinedNode> {
  const { change, step, root } = context
  const { host } = names
  const incomplete = new Refused('join-without-certificate', names, { raw })
  const password = root.password({ host })
  if (!task && !password) throw incomplete
  const restart = {
    call: `POST /nodes/${host}/services/pveproxy/restart`,
    id: host,
    isDone: async () => (await readJoinedNode(context)).answers,
    async send() {
      const client = task?.client ?? (await logInAsRoot(root, { host }, password!, names))
      await client.restartService(host, 'pveproxy').finally(() => (task ? undefined : client.close()))
    },
    showsWithinMs: completeWithinMs,
  }
  await change('repair', restart).catch((error: unknown) => {
    throw error instanceof Refused ? incomplete : error
  })
  const node = await step('repaired', () => waitUntilComplete(context, completeWithinMs, { watchesTask: false }))
  if (!node.answers) throw incomplete
  return node
}
