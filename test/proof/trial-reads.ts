/**
 * Speeds up scenarios/doubtful-reads.ts, which plans the same command many times and corrupts ("spoils") a different
 * Proxmox response each time.
 *
 * A command with 50 reads is planned more than 100 times on a cluster that doesn't change. Only the client calls that
 * include the spoiled read can return something different from the first plan. So we make each call once on its own to
 * learn which reads (HTTP requests) it consists of, and return its cached result when a different read is spoiled.
 */
import { setImmediate } from 'node:timers/promises'
import type { Reply } from '../../src/simulator/base/reply.ts'
import type { InterceptedCall } from '../../src/simulator/model/intercept.ts'
import type { CommandHarness } from '../commands/fixtures/harness.ts'
import { wrapClient } from '../commands/fixtures/read-each-once.ts'

/** A plan's result with its number of reads, including those that were served from the cache. */
type Counted<T> = T & { readCount: number }

const nameRead = ({ path, params }: InterceptedCall): string => (params.type ? `${path}?type=${params.type}` : path)
const nameCall = (name: string, args: unknown[]): string => `${name} ${JSON.stringify(args)}`

/** Removes the abort signal from a call's argument. It may be aborted once the plan ends, before we repeat the call. */
const withoutSignal = (arg: unknown): unknown =>
  typeof arg === 'object' && arg !== null && 'signal' in arg ? { ...arg, signal: undefined } : arg

export class TrialReads {
  readonly #harness: CommandHarness
  readonly #readsByCall = new Map<string, string[]>()
  /**
   * The cached results, from the last recorded plan only, because a result may mention the node that was queried then.
   */
  readonly #answersByCall = new Map<string, unknown>()
  readonly #sentCalls: unknown[] = []

  constructor(harness: CommandHarness) {
    this.#harness = harness
  }

  /**
   * Plans once without a fault or the cache. Returns the plan as `truth`, and the response to each read in `replies`.
   */
  async record<T>(plan: () => Promise<T>): Promise<{ truth: Counted<T>; replies: Map<string, Reply> }> {
    const newCalls = new Map<string, () => unknown>()
    this.#answersByCall.clear()
    wrapClient(this.#harness, (name, call) => (...args) => {
      const result = this.#track(call(...args))
      if (!(result instanceof Promise)) return result

      // Cache the result. A call that fails isn't cached, so it is sent again in every trial.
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

    // Repeat each new call on its own, to find out which reads belong to it.
    for (const [key, repeatCall] of newCalls) {
      const callReads = this.#listReads((_, reply) => reply)
      await repeatCall()
      this.#readsByCall.set(key, callReads)
    }
    return { truth, replies }
  }

  /** Plans again, with the result of `spoil` as the response to `spoiledRead`. */
  async spoil<T>(spoiledRead: string, spoil: () => Reply, plan: () => Promise<T>): Promise<Counted<T>> {
    const reads = this.#listReads((read, reply) => (read === spoiledRead ? spoil() : reply))
    wrapClient(this.#harness, (name, call) => (...args) => {
      const key = nameCall(name, args)
      const callReads = this.#readsByCall.get(key)
      if (!callReads || callReads.includes(spoiledRead) || !this.#answersByCall.has(key))
        return this.#track(call(...args))

      reads.push(...callReads)
      return Promise.resolve(structuredClone(this.#answersByCall.get(key)))
    })
    return { ...(await this.#planToEnd(plan)), readCount: reads.length }
  }

  #track(result: unknown): unknown {
    this.#sentCalls.push(result)
    return result
  }

  /**
   * Plans, and then waits for all outstanding calls. A plan that is rejected early leaves some, which must not be
   * counted for the next plan.
   */
  async #planToEnd<T>(plan: () => Promise<T>): Promise<T> {
    const planned = await plan()
    while (this.#sentCalls.length > 0) {
      await Promise.allSettled(this.#sentCalls.splice(0))
      await setImmediate()
    }
    return planned
  }

  /** Passes each response through `rewrite`. Returns a list that collects the reads until this is called again. */
  #listReads(rewrite: (read: string, reply: Reply) => Reply): string[] {
    const reads: string[] = []
    this.#harness.sim.cluster.intercept = async (call, carryOut) => {
      reads.push(nameRead(call))
      return rewrite(nameRead(call), await carryOut())
    }
    return reads
  }
}
