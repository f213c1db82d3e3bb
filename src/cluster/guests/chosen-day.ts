/**
 * Handles the `day` argument of the commands that go back to a snapshot or backup, as in
 * `vm rollback web1 day:yesterday`.
 *
 * Days are interpreted in the user's time zone. If nothing was saved on that day, we never substitute another. Instead,
 * the error lists the nearest snapshots or backups, each with a ready-made command that uses it.
 */
import type { CommonPlanContext } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { findDay, writeDay } from '../../core/values/day.ts'
import { writeDueMoment } from '../../core/values/due-moment.ts'

type Context = CommonPlanContext<{ day?: string | undefined }>

/** A snapshot or a backup. */
interface RestorePoint {
  /** The name that the user types to select it. */
  name: string
  atSeconds: number
}

export class ChosenDay {
  /** The day as `YYYY-MM-DD`, so comparing strings compares dates. */
  readonly #date: string
  readonly #context: Context

  private constructor(date: string, context: Context) {
    this.#date = date
    this.#context = context
  }

  /**
   * Parses the `day` argument. Returns `undefined` if the user didn't give one.
   * @throws UserError `bad-argument` if it isn't a valid day, such as the ambiguous `3/4` in English
   */
  static read(context: Context): ChosenDay | undefined {
    const given = context.args.day
    if (given === undefined) return undefined

    const date = findDay(given, Date.now(), context.caller)
    if (date === undefined) throw new UserError('bad-argument', { arg: 'day', kind: 'day', given })
    return new ChosenDay(date, context)
  }

  includes(atSeconds: number): boolean {
    return this.#formatDay(atSeconds) === this.#date
  }

  /** Throws the user error `not-of-day` if the snapshot or backup that the user named is from a different day. */
  requireIncludes(named: RestorePoint, vmid: number): void {
    if (this.includes(named.atSeconds)) return

    throw new UserError('not-of-day', {
      ...this.#getErrorValues(),
      name: named.name,
      time: this.#formatTime(named),
      byName: this.#formatCommand(vmid, named.name),
      byDay: this.#formatCommand(vmid, `day:${this.#date}`),
    })
  }

  /**
   * Builds the error to throw if none of the restore points in `all` is from this day. It suggests the last one before
   * the day and the first one after it.
   */
  refuse(code: 'no-snapshot-of-day' | 'no-backup-of-day', all: readonly RestorePoint[], vmid: number): UserError {
    const oldestFirst = all.toSorted((a, b) => a.atSeconds - b.atSeconds)
    const isEarlier = ({ atSeconds }: RestorePoint): boolean => this.#formatDay(atSeconds) < this.#date
    const nearest = [oldestFirst.findLast(isEarlier), oldestFirst.find((dated) => !isEarlier(dated))]

    const choices = nearest
      .filter((dated) => dated !== undefined)
      .map((dated) => `\`${this.#formatCommand(vmid, dated.name)}\` (${this.#formatTime(dated)})`)
    return new UserError(code, { ...this.#getErrorValues(), vmid, nearest: choices.join(', ') })
  }

  #getErrorValues(): { day: string; tz: string } {
    return { day: this.#date, tz: this.#context.caller.tz }
  }

  #formatDay(atSeconds: number): string {
    return writeDay(atSeconds * 1000, this.#context.caller.tz)
  }

  #formatTime({ atSeconds }: RestorePoint): string {
    return writeDueMoment(atSeconds * 1000, this.#context.caller.tz)
  }

  /**
   * Builds the command that an error suggests: the same command and guest, with another snapshot or backup.
   * `repairHint` later adds the other arguments that the user typed.
   */
  #formatCommand(vmid: number, choice: string): string {
    return `${this.#context.path} ${vmid} ${choice}`
  }
}
