/**
 * Executes a planned run of the acceptance test: starts Quorum, runs the steps in order, and cleans up the cluster
 * whatever the outcome. Quorum is stopped before the cleanup, so that none of its jobs is still running.
 */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Admin } from './admin.ts'
import type { CallShapes } from './call-shapes.ts'
import { cleanCluster } from './clean.ts'
import { startInstallation } from './installation.ts'
import type { Search } from './leftovers.ts'
import type { Plan } from './plan.ts'
import type { Stage } from './steps/stage.ts'
import { listLacks, type Step } from './story.ts'
import { listUsedStorages, surveyAfterJoin } from './survey.ts'
import type { Terminal } from './terminal.ts'
import { describeLacks, describeLeftovers, type StepName, texts, type Verdict, type Words } from './texts.ts'
import { StepFailure } from './verdict.ts'
import { Witness } from './witness.ts'

export interface StepResult {
  name: StepName
  verdict: Verdict
  seconds: number
  note: string
}

export interface Played {
  results: StepResult[]
  /** The structure of the responses that Quorum got from Proxmox, for comparison with the simulator. */
  shapes: CallShapes
}

export interface Setting {
  /** The path of the `quorum` script in the unpacked npm package. */
  cli: string
  /** A temporary folder for the run's configuration and logs. */
  folder: string
  terminal: Terminal
  signal: AbortSignal
  /** Gets the node powered on again during a drill, by prompting the user or by calling the simulator. */
  askForPower(node: string): Promise<void>
}

/** Runs the plan and returns a result for each step, including the final `clean` step. */
export async function play(plan: Plan, setting: Setting): Promise<Played> {
  const { cli, folder, terminal, signal, askForPower } = setting
  const { mark } = plan
  const witness = new Witness(plan.site)
  const shapes: CallShapes = new Map()
  const results: StepResult[] = []

  const runFolder = mkdtempSync(join(folder, 'run-'))
  const { signIn, enterSecret, stop, readLog } = await startInstallation(cli, runFolder, plan, shapes)
  try {
    const [firstSession, secondSession] = await Promise.all([signIn('first'), signIn('second')])
    const first = new Admin(firstSession, { colleague: secondSession, signal, showProgress: terminal.showProgress })
    const second = new Admin(secondSession, { colleague: firstSession, signal, showProgress: terminal.showProgress })
    const context = { plan, mark, witness, first, second, signal, enterSecret, askForPower, predictions: [] }

    for (const [index, step] of plan.steps.entries()) {
      terminal.print(`[${index + 1}/${plan.steps.length}] ${terminal.words.steps[step.name]}`)
      results.push(await runStep(step, results, context, terminal))
    }
    const channels = await Promise.allSettled([first.readChannel(), second.readChannel()])
    writeFileSync(join(runFolder, 'chat.json'), JSON.stringify(channels, null, 1))
  } finally {
    await stop()
    terminal.print(terminal.words.steps.clean)
    const search = { mark, storages: listUsedStorages(plan.survey) }
    results.push(await measure('clean', terminal, () => requireClean(witness, search, terminal)))
    writeFileSync(join(runFolder, 'quorum.log'), readLog())
  }
  return { results, shapes }
}

type RunContext = Omit<Stage, keyof Plan['survey'] | 'note'>

async function runStep(
  step: Step,
  earlier: StepResult[],
  context: RunContext,
  terminal: Terminal,
): Promise<StepResult> {
  const { plan, witness, signal } = context
  // The report is always in English, while the terminal uses the user's language.
  const skipReason = explainSkip(step, earlier, context, texts.en)
  if (skipReason) {
    terminal.print(`  - ${terminal.words.verdicts.skipped}. ${explainSkip(step, earlier, context, terminal.words)}`)
    return { name: step.name, verdict: 'skipped', seconds: 0, note: skipReason }
  }

  return measure(step.name, terminal, async (note) => {
    // Ctrl-C also kills short commands such as `quorum secret set`. Report that as an interruption, not a failure.
    await step.play({ ...plan.survey, ...context, note }).finally(() => signal.throwIfAborted())
    if (step.name === 'join') plan.survey = await surveyAfterJoin(witness, plan.survey)
  })
}

/** Returns why the step must be skipped, or `undefined` if it can run. */
function explainSkip(
  step: Step,
  earlier: StepResult[],
  { plan, signal }: RunContext,
  words: Words,
): string | undefined {
  if (signal.aborted) return words.says.wasInterrupted

  const unmetNeeds = listLacks(step, plan.survey)
  if (unmetNeeds.length > 0) return describeLacks(unmetNeeds, words)

  const prerequisites = ['cluster', 'join', ...(step.after ?? [])]
  const unmetPrerequisite = earlier.find(({ name, verdict }) => prerequisites.includes(name) && verdict !== 'passed')
  return unmetPrerequisite && `${words.says.buildsOn} ${words.steps[unmetPrerequisite.name]}.`
}

/** Deletes what the test has created, and throws a `StepFailure` if anything may remain. */
export async function requireClean(witness: Witness, search: Search, terminal: Terminal): Promise<void> {
  const { marked: leftovers, unmarked } = await cleanCluster(witness, search, terminal.printError)
  if (unmarked.length > 0)
    terminal.print(`${terminal.words.says.unmarked}\n${describeLeftovers(unmarked, terminal.words)}`)
  if (leftovers.length === 0) return

  const kinds = leftovers.map(({ kind }) => texts.en.leftovers[kind]).join(', ')
  const detail = `${describeLeftovers(leftovers, terminal.words)}\n${terminal.words.says.cleanAgain}`
  throw new StepFailure(`Left behind: ${kinds}.`, detail)
}

/** Runs and times a step, prints its verdict, and turns any error into a failed or interrupted result. */
async function measure(
  name: StepName,
  terminal: Terminal,
  work: (note: Stage['note']) => Promise<void>,
): Promise<StepResult> {
  const startedAt = performance.now()
  const notes: string[] = []
  let verdict: Verdict = 'passed'

  try {
    await work((sentence) => notes.push(sentence))
  } catch (error) {
    verdict = (error as Error).name === 'AbortError' ? 'interrupted' : 'failed'
    if (verdict === 'failed') {
      terminal.printError(error)
      // Keep the text of other errors out of the report, because it may contain a name or an address.
      notes.push(error instanceof StepFailure ? error.message : 'An unexpected error, which only the terminal shows.')
    }
  }

  const seconds = Math.round((performance.now() - startedAt) / 1000)
  terminal.print(`  ${verdict === 'passed' ? '✓' : '✗'} ${terminal.words.verdicts[verdict]}, ${seconds} s`)
  return { name, verdict, seconds, note: notes.join(' ') }
}
