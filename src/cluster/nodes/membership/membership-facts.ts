/**
 * Lets a worker process look up which chat groups a user belongs to. "Membership" here refers to Slack or Discord
 * groups, not to a Proxmox cluster.
 *
 * Roles can be granted to chat groups, and a worker rechecks the requester's role before it runs a job. Only the bot
 * process has the chat tokens, though, so the worker sends a request through a Redis queue and the bot replies. This
 * file contains both sides.
 */

import type { Log } from '../../../core/log.ts'
import { type Groups, type Identity, type Membership, unknownGroups } from '../../../core/roles.ts'
import {
  answerQuestions,
  RemoteAnswers,
  type RemoteStore,
  type Topic,
} from '../../../engine/messaging/remote-answers.ts'

/** The queue's settings. `waitMs` is long enough to cover a restart of the bot. */
const topic: Topic = { queue: 'membership', freshMs: 5 * 60_000, waitMs: 15_000, checkIntervalMs: 200 }

interface Question {
  account: Identity
}

type AnsweringBot = RemoteStore & {
  membership: Membership
  log: Pick<Log, 'warn'>
}

/** The bot's side: starts responding to other processes' requests for a user's chat groups. */
export function answerMembership({ membership, log, ...installation }: AnsweringBot): { close(): Promise<void> } {
  return answerQuestions<Question, Groups>(topic, installation, ({ account }) => membership.groupsOf(account), {
    concurrency: 20,
    onError: (error) => log.warn({ error: error.message }, 'membership'),
  })
}

/** The worker's side: looks up a user's chat groups by asking the bot, and caches each result for five minutes. */
export class RemoteGroupMembership implements Membership {
  readonly #answers: RemoteAnswers<Question, Groups>

  constructor(installation: RemoteStore) {
    this.#answers = new RemoteAnswers(topic, installation)
  }

  /** Returns the user's groups. If the bot doesn't respond, returns none, so nobody gets a group's role unverified. */
  async groupsOf(identity: Identity): Promise<Groups> {
    return (await this.#answers.ask({ account: identity })) ?? unknownGroups
  }

  close = (): Promise<void> => this.#answers.close()
}
