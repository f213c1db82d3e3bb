/**
 * Lets a trial spoil one read of a plan, without sending all its other reads again.
 *
 * A line with 50 reads is planned more than 100 times, on a cluster that stands still. Only the calls of the client that include the
 * spoiled read can have another result than in the first plan. So each call is made once alone, to learn which reads it consists
 * of, and in trials about other reads it is answered from memory.
 */
import { setImmediate } from 'node:timers/promises'
import type { Reply } from '../../src/simulator/base/reply.ts'
import type { InterceptedCall } from '../../src/simulator/model/intercept.ts'
import type { CommandHarness } from '../commands/fixtures/harness.ts'
import { wrapClient } from '../commands/fixtures/read-each-once.ts'

/** `readCount` includes the reads that were answered from memory. */
type Counted<T> = T & { readCount: number }

const nameRead = ({ path, params }: InterceptedCall): string => (params.type ? `${path}?type=${params.type}` : path)
const nameCall = (name: string, args: unknown[]): string => `${name} ${JSON.stringify(args)}`

/** The signal of a plan may abort when the plan ends. */
const withoutSignal = (arg: unknown): unknown =>
  typeof arg === 'object' && arg !== null && 'signal' in arg ? { ...arg, signal: undefined } : arg

export class TrialReads {
  readonly #harness: CommandHarness
  readonly #readsByCall = new Map<string, string[]>()
  /** Of the last recorded plan only, since an answer may name the node that the client was asking then. */
  readonly #answersByCall = new Map<string, unknown>()
  readonly #sentCalls: unknown[] = []

  constructor(harness: CommandHarness) {
    this.#harness = harness
  }

  /** Plans without a fault, and sends every read. `replies` has the answer to each. */
  async record<T>(plan: () => Promise<T>): Promise<{ truth: Counted<T>; replies: Map<string, Reply> }> {
    const newCalls = new Map<string, () => unknown>()
    this.#answersByCall.clear()
    wrapClient(this.#harness, (name, call) => (...args) => {
      const result = this.#track(call(...args))
      if (!(result instanceof Promise)) return result

      // A call that fails is not remembered, and so is sent in every trial.
      return result.then((answer) => {
        const key = nameCall(name, args)
        this.#answersByCall.set(key, structuredClone(answer))
        if (!this.#readsByCall.has(key)) newCalls.set(key, () => call(...args.map(withoutSignal)))
        return answer
      })
    })

    const replies = new Map<string, Reply>()
    const reads = this.#listReads((read, reply) => replies.set(read, reply).get(read)!)
    const truth = { ...(await this.#planToEnd(plan)), readCount: reads.length }

    for (const [key, repeatCall] of newCalls) {
      const ownReads = this.#listReads((_, reply) => reply)
      await repeatCall()
      this.#readsByCall.set(key, ownReads)
    }
    return { truth, replies }
  }

  /** Plans with the result of `spoil` as the answer to one read. */
  async spoil<T>(spoiledRead: string, spoil: () => Reply, plan: () => Promise<T>): Promise<Counted<T>> {
    const reads = this.#listReads((read, reply) => (read === spoiledRead ? spoil() : reply))
    wrapClient(this.#harness, (name, call) => (...args) => {
      const key = nameCall(name, args)
      const ownReads = this.#readsByCall.get(key)
      if (!ownReads || ownReads.includes(spoiledRead) || !this.#answersByCall.has(key))
        return this.#track(call(...args))

      reads.push(...ownReads)
      return Promise.resolve(structuredClone(this.#answersByCall.get(key)))
    })
    return { ...(await this.#planToEnd(plan)), readCount: reads.length }
  }

  #track(result: unknown): unknown {
    this.#sentCalls.push(result)
    return result
  }

  /** A plan that is refused early leaves reads open, which must not count for the next one. */
  async #planToEnd<T>(plan: () => Promise<T>): Promise<T> {
    const planned = await plan()
    while (this.#sentCalls.length > 0) {
      await Promise.allSettled(this.#sentCalls.splice(0))
      await setImmediate()
    }
    return planned
  }

  /** The list grows with each read that reaches the cluster, until this is called again. */
  #listReads(rewrite: (read: string, reply: Reply) => Reply): string[] {
    const reads: string[] = []
    this.#harness.sim.cluster.intercept = async (call, carryOut) => {
      reads.push(nameRead(call))
      return rewrite(nameRead(call), await carryOut())
    }
    return reads
  }
}
