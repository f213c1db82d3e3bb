interface Undo {
  /** The shell line that does the same, for when `run` fails. */
  line: string
  run(): Promise<void>
}

/** Remembers how to undo each change, so that a setup that fails leaves nothing behind. */
export class Rollback {
  readonly #undos: Undo[] = []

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

  /** Undoes the newest change first. Returns the shell lines for what could not be undone. */
  async undoAll(): Promise<string[]> {
    const remainingLines: string[] = []
    for (const { line, run } of this.#undos.toReversed()) await run().catch(() => remainingLines.push(line))
    return remainingLines
  }
}
