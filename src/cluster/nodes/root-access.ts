/**
 * Lets a plan check that a job will be able to log in to some nodes as root, before the user confirms it.
 *
 * Plans are made in the bot process, but the root passwords are only known to a separate process, the root worker. The
 * bot therefore sends a request through a Redis queue, and the root worker tries the logins and replies. This file
 * contains both sides.
 */
import type { Services } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { answerQuestions, RemoteAnswers, type RemoteStore, type Topic } from '../../engine/messaging/remote-answers.ts'
import { waitLimitsMs } from '../../proxmox/http/time-limits.ts'

/** The reason why the root worker can't log in to a node. `raw` is the original error message. */
export interface RootProblem {
  node: string
  code: 'root-untrusted' | 'root-password' | 'root-login-second-factor' | 'root-other-host' | 'root-unreachable'
  raw?: string
}

export type RootCheck = { kind: 'checked'; problems: RootProblem[] } | { kind: 'no-worker-answered' }

/** Answers are cached for `freshMs`. The bot checks for one every `checkIntervalMs`, for up to `waitMs`. */
const topic: Topic = { queue: 'root-checks', freshMs: 2000, waitMs: waitLimitsMs.routine + 1000, checkIntervalMs: 25 }

interface RootCheckRequest {
  cluster: string
  nodes: readonly string[]
}

/**
 * Throws if root login fails on any of the nodes. If no root worker responds, the check passes, because the root worker
 * that eventually runs the job plans it again before changing anything.
 * @throws UserError with the code of the first `RootProblem`.
 */
export async function requireRootAccess(
  services: Pick<Services, 'checkRootAccess'>,
  cluster: string,
  nodes: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (nodes.length === 0) return
  const check = await services.checkRootAccess(cluster, [...new Set(nodes)].sort(), signal)
  if (check.kind === 'no-worker-answered') return

  const [problem] = check.problems
  if (problem)
    throw new UserError(problem.code, { node: problem.node, place: problem.node, cluster }, { raw: problem.raw })
}

/** The root worker's side: starts responding to the requests that `openRootChecks` sends. */
export function answerRootChecks(
  installation: RemoteStore,
  findProblems: (cluster: string, nodes: readonly string[]) => Promise<RootProblem[]>,
  onError: (error: Error) => void,
): { close(): Promise<void> } {
  const answer = ({ cluster, nodes }: RootCheckRequest): Promise<RootProblem[]> => findProblems(cluster, nodes)
  return answerQuestions(topic, installation, answer, { concurrency: 4, onError })
}

/** The bot's side: creates the `checkRootAccess` service, which sends requests to a root worker. */
export function openRootChecks(
  installation: RemoteStore,
): Pick<Services, 'checkRootAccess'> & { close(): Promise<void> } {
  const answers = new RemoteAnswers<RootCheckRequest, RootProblem[]>(topic, installation)
  return {
    close: answers.close,
    async checkRootAccess(cluster, nodes, signal) {
      const problems = await answers.ask({ cluster, nodes }, signal)
      return problems ? { kind: 'checked', problems } : { kind: 'no-worker-answered' }
    },
  }
}
