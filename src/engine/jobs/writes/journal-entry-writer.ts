/**
 * Stores the journal entry of one request: as `sent` before the request goes out, and again if it fails. A request that
 * succeeds keeps its `sent` entry, and its step stores the result next to it (see ../journal.ts).
 */

import type { JournalEntry } from '../job-store.ts'
import { mayHaveChanged } from '../journal.ts'
import type { RunScope } from '../run-options.ts'

const toField = (step: string): `intent:${string}` => `intent:${step}`

/** Returns the journal entry that an earlier run has stored for the step. */
export function readEarlierEntry({ stored }: RunScope, step: string): JournalEntry | undefined {
  return stored.read(toField(step))
}

export class JournalEntryWriter {
  /** Whether an earlier run of this step may have changed something. Its entry is overwritten, so ours must say so. */
  readonly mayHaveChangedEarlier: boolean
  readonly #scope: RunScope
  readonly #step: string
  readonly #label: string
  readonly #subject: string | undefined
  #sentAt: number

  /** @param subject what the request changes, such as a VMID */
  constructor(scope: RunScope, step: string, subject: string | undefined) {
    this.#scope = scope
    this.#step = step
    this.#subject = subject
    this.#sentAt = scope.ports.now()
    this.#label = scope.card.labelOf(step)
    this.mayHaveChangedEarlier = mayHaveChanged(readEarlierEntry(scope, step))
  }

  /**
   * Records that the request is about to be sent, and returns the milliseconds left on the job's lease. Each call
   * renews the entry's time, from which a later run measures how long Proxmox may still be processing the request.
   * @throws LostJob if another process owns the job
   */
  recordSending(): Promise<number> {
    this.#sentAt = this.#scope.ports.now()
    return this.#store('sent', this.mayHaveChangedEarlier)
  }

  async recordFailure(failure: { state: 'failed' | 'unanswered'; mayBePartlyDone: boolean }): Promise<void> {
    await this.#store(failure.state, failure.mayBePartlyDone)
  }

  #store(state: JournalEntry['state'], mayBePartlyDone: boolean): Promise<number> {
    const { ports, record, token } = this.#scope
    const entry: JournalEntry = {
      sentAt: this.#sentAt,
      state,
      label: this.#label,
      subject: this.#subject,
      mayBePartlyDone,
    }
    return ports.jobStore.write(record.id, token, toField(this.#step), entry)
  }
}
