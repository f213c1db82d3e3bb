/**
 * Lets a worker process find out which chat groups a person is in. "Membership" here is that of Slack or Discord, not
 * of a cluster.
 *
 * Roles can be granted to chat groups, and a worker checks the requester's role again before it runs a job. But only
 * the bot process has the chat tokens. So the worker asks through a queue in Redis and the bot answers; both ends are
 * in this file.
 */

import type { Log } from '../../../core/log.ts'
import type { Identity, Membership } from '../../../core/roles.ts'
import {
  answerQuestions,
  RemoteAnswers,
  type RemoteStore,
  type Topic,
} from '../../../engine/messaging/remote-answers.ts'

/** Waits long enough for a bot that restarts. */
const topic: Topic = { queue: 'membership', freshMs: 5 * 60_000, waitMs: 15_000, checkIntervalMs: 200 }

type AnsweringBot = RemoteStore & {
  membership: Membership
  log: Pick<Log, 'warn'>
}

/** Runs in the bot, which holds the chat tokens, and tells the other processes who is in which chat group. */
export function answerMembership({ membership, log, ...installation }: AnsweringBot): { close(): Promise<void> } {
  return answerQuestions<Identity, readonly string[]>(topic, installation, (who) => membership.groupsOf(who), {
    concurrency: 20,
    onError: (error) => log.warn({ error: error.message }, 'membership'),
  })
}

/** Who is in which chat group, for a process without chat tokens. It asks the bot and uses an answer for five minutes. */
export class RemoteGroupMembership implements Membership {
  readonly #answers: RemoteAnswers<Identity, readonly string[]>
  readonly #platforms: readonly string[]

  /** @param platforms whose groups the bot knows, such as `slack` and `discord` */
  constructor(installation: RemoteStore, platforms: readonly string[]) {
    this.#answers = new RemoteAnswers(topic, installation)
    this.#platforms = platforms
  }

  /** No groups when the bot does not answer: without proof nobody gets the role of a group. */
  async groupsOf(identity: Identity): Promise<readonly string[]> {
    if (!this.#platforms.some((platform) => identity.startsWith(`${platform}:`))) return []
    return (await this.#answers.ask(identity)) ?? []
  }

  close = (): Promise<void> => this.#answers.close()
}
