/**
 * Lets a plan find out whether a job could log in as root on some nodes, before anybody confirms it.
 *
 * Plans are made in the bot process, but only the "root worker", a separate process, has the root passwords. So the bot
 * sends its question through a queue in Redis, and that worker tries the logins and answers. Both ends are in this
 * file.
 */
import type { Services } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { answerQuestions, RemoteAnswers, type RemoteStore, type Topic } from '../../engine/messaging/remote-answers.ts'
import { waitLimitsMs } from '../../proxmox/http/time-limits.ts'

/** Why the root worker cannot act on a node. `raw` is the text of the error. */
export interface RootProblem {
  node: string
  code: 'root-untrusted' | 'root-password' | 'root-login-second-factor' | 'root-other-host' | 'root-unreachable'
  raw?: string
}

export type RootCheck = { kind: 'checked'; problems: RootProblem[] } | { kind: 'no-worker-answered' }

const topic: Topic = { queue: 'root-checks', freshMs: 2000, waitMs: waitLimitsMs.routine + 1000, checkIntervalMs: 25 }

interface Question {
  cluster: string
  nodes: readonly string[]
}

/**
 * For the plan of a job that will log in as root on these nodes. If no root worker answers now, the plan goes on: the
 * root worker that takes the job plans it again before the first change.
 * @throws UserError with the code of the first `RootProblem`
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

/** In a root worker: answers the questions of `openRootChecks`. */
export function answerRootChecks(
  installation: RemoteStore,
  findProblems: (cluster: string, nodes: readonly string[]) => Promise<RootProblem[]>,
  onError: (error: Error) => void,
): { close(): Promise<void> } {
  const answer = ({ cluster, nodes }: Question): Promise<RootProblem[]> => findProblems(cluster, nodes)
  return answerQuestions(topic, installation, answer, { concurrency: 4, onError })
}

/** The service `checkRootAccess`. */
export function openRootChecks(
  installation: RemoteStore,
): Pick<Services, 'checkRootAccess'> & { close(): Promise<void> } {
  const answers = new RemoteAnswers<Question, RootProblem[]>(topic, installation)
  return {
    close: answers.close,
    async checkRootAccess(cluster, nodes, signal) {
      const problems = await answers.ask({ cluster, nodes }, signal)
      return problems ? { kind: 'checked', problems } : { kind: 'no-worker-answered' }
    },
  }
}
