/** Undoes the changes that `quorum setup` has made on Proxmox if a later step fails, so that nothing is left behind. */

interface Undo {
  /** The equivalent shell command, which we show to the user if `run` fails. */
  line: string
  run(): Promise<void>
}

/** Records how to undo each change. */
export class Rollback {
  readonly #undos: Undo[] = []

  /** Awaits `change` and records its `undo`. A failed change is recorded too if it may still have taken effect. */
  async track<T>(change: Promise<T>, undo: Undo): Promise<T> {
    try {
      const result = await change
      this.#undos.push(undo)
      return result
    } catch (error) {
      if ((error as { mayHaveTakenEffect?: boolean }).mayHaveTakenEffect) this.#undos.push(undo)
      throw error
    }
  }

  /** Undoes all changes, newest first. Returns the shell commands for those that couldn't be undone. */
  async undoAll(): Promise<string[]> {
    const remainingLines: string[] = []
    for (const { line, run } of this.#undos.toReversed()) await run().catch(() => remainingLines.push(line))
    return remainingLines
  }
}
