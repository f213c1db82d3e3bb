/**
 * The argument `day` of the commands that return to a snapshot or a backup, as in `vm rollback web1 day:yesterday`.
 *
 * Days are those of the person's time zone. Another day is never taken instead: the refusal names the nearest snapshots or
 * backups, each with the person's own command for it.
 */
import type { CommonPlanContext } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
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

  private constructor(date: string, context: Context) {
    this.#date = date
    this.#context = context
  }

  /**
   * Undefined if no day is given.
   * @throws UserError `bad-argument` for a date such as `3/4` in English
   */
  static read(context: Context): ChosenDay | undefined {
    const given = context.args.day
    if (given === undefined) return undefined

    const date = findDay(given, Date.now(), context.caller)
    if (date === undefined) throw new UserError('bad-argument', { arg: 'day', kind: 'day', given })
    return new ChosenDay(date, context)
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

  /**
   * Builds the line that a refusal suggests: the same command and guest, with another snapshot or backup. `repairHint`
   * later adds the other arguments that were typed.
   */
  #writeLine(vmid: number, choice: string): string {
    return `${this.#context.path} ${vmid} ${choice}`
  }
}
