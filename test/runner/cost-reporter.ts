/**
 * A Vitest reporter that prints the CPU and wall time of each long test file as it finishes, and lists the most
 * expensive files again at the end. The CPU time is measured by file-usage.ts.
 */
import type { Reporter, TestModule } from 'vitest/node'

const costliestCount = 15
const maxMessageLength = 1000

const cpuSecondsOf = (file: TestModule): number => file.meta().cpuSeconds ?? 0
const formatSeconds = (seconds: number): string => `${seconds.toFixed(0).padStart(4)} s`

/** Formats a file's first failure. We print it right away, because the full report may come half an hour later. */
function describeFirstFailure(file: TestModule): string {
  const [test] = file.children.allTests('failed')
  const [error] = test?.result().errors ?? file.errors()
  return `\n     ${test?.fullName ?? 'outside of a test'}: ${error?.message.slice(0, maxMessageLength)}`
}

function describeCost(file: TestModule): string {
  const { collectDuration, duration } = file.diagnostic()
  const wallSeconds = (collectDuration + duration) / 1000
  const line = `${formatSeconds(cpuSecondsOf(file))} CPU ${formatSeconds(wallSeconds)} wall  ${file.relativeModuleId}`
  if (!file.ok()) return `${line} (failed)${describeFirstFailure(file)}`

  const leftovers = new Set(file.meta().leftovers)
  return leftovers.size > 0 ? `${line} (left behind: ${[...leftovers].join(', ')})` : line
}

const isLong = (file: TestModule): boolean => file.project.name !== 'quick'

/** Prints a line for each long file, and a single character for each quick file to show progress. */
export const costReporter: Reporter = {
  onTestModuleEnd(file) {
    if (isLong(file)) console.log(describeCost(file))
    else process.stdout.write(file.ok() ? '.' : 'x')
  },

  onTestRunEnd(files) {
    process.stdout.write('\n')
    const longFiles = files.filter(isLong).toSorted((a, b) => cpuSecondsOf(b) - cpuSecondsOf(a))
    if (longFiles.length <= costliestCount) return

    const totalSeconds = longFiles.reduce((sum, file) => sum + cpuSecondsOf(file), 0)
    console.log(`${longFiles.length} long files took ${totalSeconds.toFixed(0)} s of CPU. The costliest:`)
    for (const file of longFiles.slice(0, costliestCount)) console.log(describeCost(file))
  },
}
