/**
 * The argument `day` of the commands that return to a snapshot or a backup, as in `vm rollback web1 day:yesterday`.
 *
 * Days are those of the person's time zone. Another day is never taken instead: the refusal names the nearest snapshots or
 * backups, each with the person's own command for it.
 */
import type { z } from 'zod'
import type { CommonPlanContext } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { describeArg } from '../../core/values/args.ts'
import { findDay, writeDay } from '../../core/values/day.ts'
import { writeDueMoment } from '../../core/values/due-moment.ts'

type Context = CommonPlanContext<{ day?: string | undefined }>

/** A snapshot or a backup. */
interface Dated {
  /** What people type to choose it. */
  name: string
  atSeconds: number
}

export class ChosenDay {
  readonly #date: string
  readonly #context: Context
  readonly #schema: z.ZodObject

  private constructor(date: string, context: Context, schema: z.ZodObject) {
    this.#date = date
    this.#context = context
    this.#schema = schema
  }

  /**
   * Undefined if no day is given.
   * @param schema the arguments of the command
   * @throws UserError `bad-argument` for a date such as `3/4` in English
   */
  static read(context: Context, schema: z.ZodObject): ChosenDay | undefined {
    const given = context.args.day
    if (given === undefined) return undefined

    const date = findDay(given, Date.now(), context.caller)
    if (date === undefined) throw new UserError('bad-argument', { arg: 'day', kind: 'day', given })
    return new ChosenDay(date, context, schema)
  }

  includes(atSeconds: number): boolean {
    return this.#writeDay(atSeconds) === this.#date
  }

  /** @throws UserError `not-of-day` if what the person has named is of another day */
  requireIncludes(named: Dated, vmid: number): void {
    if (this.includes(named.atSeconds)) return

    throw new UserError('not-of-day', {
      ...this.#describe(),
      name: named.name,
      time: this.#writeTime(named),
      byName: this.#writeLine(vmid, named.name),
      byDay: this.#writeLine(vmid, `day:${this.#date}`),
    })
  }

  /** The refusal for a day that has none of `all`. It names the last one before that day and the first one after it. */
  refuse(code: 'no-snapshot-of-day' | 'no-backup-of-day', all: readonly Dated[], vmid: number): UserError {
    const oldestFirst = all.toSorted((a, b) => a.atSeconds - b.atSeconds)
    const isEarlier = ({ atSeconds }: Dated): boolean => this.#writeDay(atSeconds) < this.#date
    const nearest = [oldestFirst.findLast(isEarlier), oldestFirst.find((dated) => !isEarlier(dated))]

    const choices = nearest
      .filter((dated) => dated !== undefined)
      .map((dated) => `\`${this.#writeLine(vmid, dated.name)}\` (${this.#writeTime(dated)})`)
    return new UserError(code, { ...this.#describe(), vmid, nearest: choices.join(', ') })
  }

  #describe(): { day: string; tz: string } {
    return { day: this.#date, tz: this.#context.caller.tz }
  }

  #writeDay(atSeconds: number): string {
    return writeDay(atSeconds * 1000, this.#context.caller.tz)
  }

  #writeTime({ atSeconds }: Dated): string {
    return writeDueMoment(atSeconds * 1000, this.#context.caller.tz)
  }

  /** The person's command with another choice of snapshot or backup. Its other arguments stay, unless they are defaults. */
  #writeLine(vmid: number, choice: string): string {
    const { path, args, isForLater } = this.#context
    const others = Object.entries(args).flatMap(([name, value]) => {
      const { kind, default: usual } = describeArg(this.#schema.shape[name])
      const isReplaced = name === 'backup' || ['guest', 'snapshot', 'day'].includes(kind)
      return isReplaced || value === undefined || String(value) === usual ? [] : [`${name}:${value}`]
    })

    // A plan does not know its time. The gap keeps the line from becoming a button that runs it at once.
    return [path, vmid, choice, ...others, ...(isForLater ? ['at:…'] : [])].join(' ')
  }
}
