import { interpolate } from './language.ts'
import { type JobRequest, partJobId, type Results, type Worker, type WorkerStrings } from './worker.ts'

type Ended = Parameters<NonNullable<Worker['leftovers']>>[0]

/** What exists on the cluster because of the parts of a job that did not end well; of those that had begun. */
export async function leftOfParts(parts: readonly JobRequest[], { job, results, ...rest }: Omit<Ended, 'payload'>) {
  const left = parts.map(async ({ worker, payload }, i) => {
    const own = resultsOf(results, i + 1)
    if (Object.keys(own).length === 0) return []
    const strings: WorkerStrings['strings'] = worker.text[job.language].strings
    const translate: Ended['translate'] = (key, values) => interpolate(strings?.[key] ?? `{${key}}`, values)
    const id = partJobId(job.id, i + 1)
    const found = (await worker.leftovers?.({ ...rest, payload, job: { ...job, id }, translate, results: own })) ?? []
    return found.map((entry) => (typeof entry === 'string' ? entry : { ...entry, undone: `${i + 1}/${entry.undone}` }))
  })
  return (await Promise.all(left)).flat()
}

/** The steps of one part, under its own names. */
const resultsOf = (results: Results, n: number): Results =>
  Object.fromEntries(
    Object.entries(results).flatMap(([name, value]) =>
      name.startsWith(`${n}/`) ? [[name.slice(`${n}/`.length), value]] : [],
    ),
  )
