/**
 * Collects what the parts (child jobs) of a failed or cancelled job have left on the cluster.
 *
 * The steps of part 2 are stored under names such as `2/create`. Each part's worker is asked with its own results,
 * without that prefix, as if it had run alone.
 */
import { createTranslate } from './language.ts'
import { type JobRequest, partJobId, type Worker } from './worker.ts'

type LeftoversContext = Parameters<NonNullable<Worker['leftovers']>>[0]

/** Parts that have stored no step are not asked. */
export async function listLeftoversOfParts(
  parts: readonly JobRequest[],
  { job, results, ...rest }: Omit<LeftoversContext, 'payload'>,
) {
  const leftoversByPart = parts.map(async ({ worker, payload }, i) => {
    const partResults = results.child(i + 1).asOwnJob()
    if (partResults.isEmpty) return []
    const translate = createTranslate(worker.text[job.language].strings)
    const id = partJobId(job.id, i + 1)
    const leftovers =
      (await worker.leftovers?.({ ...rest, payload, job: { ...job, id }, translate, results: partResults })) ?? []
    return leftovers.map((entry) =>
      typeof entry === 'string' ? entry : { ...entry, undone: `${i + 1}/${entry.undone}` },
    )
  })
  return (await Promise.all(leftoversByPart)).flat()
}
