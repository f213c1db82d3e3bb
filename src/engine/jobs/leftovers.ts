/** Leftovers are what exists on the cluster because of a job that has failed or was cancelled. Its card names them. */
import { fill } from '../../core/language.ts'
import type { RunContext, WorkerWords } from '../../core/worker.ts'
import type { RunOptions } from './run-options.ts'

/** Asks the job's worker what is left. If that cannot be found out, the text says why. */
export async function describeLeftovers(
  options: RunOptions,
  { job, say }: Pick<RunContext<unknown, WorkerWords>, 'job' | 'say'>,
): Promise<string> {
  const { record, worker, ports, proxmox } = options
  const words = ports.words[record.language]

  try {
    if (!worker.leftovers && (await hasChangedCluster(options))) {
      return describeUnknownLeftovers(words.say.partlyDone, options)
    }

    const results = await ports.runs.results(record.id)
    const context = { payload: record.payload, job, say, proxmox: proxmox(), results, words }
    const lines = await worker.leftovers?.(context)
    return lines?.filter((line) => typeof line === 'string').join('\n') || words.say.nothingLeft
  } catch (error) {
    return describeUnknownLeftovers(error, options)
  }
}

export function describeUnknownLeftovers(cause: unknown, { record, ports }: RunOptions): string {
  const reason = cause instanceof Error ? cause.message : String(cause)
  return fill(ports.words[record.language].say.leftUnknown, { reason })
}

/** Whether Proxmox has started a task or accepted a change for this job, in this run or an earlier one. */
export async function hasChangedCluster({ record, ports }: RunOptions): Promise<boolean> {
  const [upids, results] = await Promise.all([ports.runs.upids(record.id), ports.runs.results(record.id)])

  const steps = Object.values(results) as ({ result?: unknown } | undefined)[]
  return upids.length > 0 || steps.some((step) => step?.result === 'made')
}
