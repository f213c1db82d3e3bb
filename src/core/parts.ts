/**
 * Collects the leftovers of a failed or cancelled job that consists of parts (child jobs). A leftover is either a note
 * for the job's card about what remains on the cluster, or an entry such as `{ undone: 'create' }`, which says that
 * nothing remains of that step's changes.
 *
 * The steps of each part are stored with a prefix, such as `2/create` for part 2. We pass each part's worker its own
 * results without that prefix, as if the part had run as a separate job.
 */
import { createTranslate } from './language.ts'
import { type JobRequest, partJobId, type Worker } from './worker.ts'

type LeftoversContext = Parameters<NonNullable<Worker['leftovers']>>[0]

/** Combines the results of each part's `leftovers` hook. Skips parts that haven't stored any step. */
export async function listLeftoversOfParts(
  parts: readonly JobRequest[],
  { job, results, ...rest }: Omit<LeftoversContext, 'payload'>,
) {
  const leftoversByPart = parts.map(async ({ worker, payload }, i) => {
    const partResults = results.part(i + 1).asOwnJob()
    if (partResults.isEmpty) return []
    const translate = createTranslate(worker.text[job.language].strings)
    const id = partJobId(job.id, i + 1)
    const leftovers =
      (await worker.leftovers?.({ ...rest, payload, job: { ...job, id }, translate, results: partResults })) ?? []
    // Put the part's prefix back on the names of undone steps, so that they match the parent job's step names.
    return leftovers.map((entry) =>
      typeof entry === 'string' ? entry : { ...entry, undone: `${i + 1}/${entry.undone}` },
    )
  })
  return (await Promise.all(leftoversByPart)).flat()
}
