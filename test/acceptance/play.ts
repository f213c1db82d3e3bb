/** Plays a plan: starts Quorum, takes the steps, stops Quorum so that no job goes on, and cleans up whatever has happened. */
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
  shapes: CallShapes
}

export interface Setting {
  /** The packed `quorum`. */
  cli: string
  /** A temporary folder. */
  folder: string
  terminal: Terminal
  signal: AbortSignal
  askForPower(node: string): Promise<void>
}

export async function play(plan: Plan, setting: Setting): Promise<Played> {
  const { cli, folder, terminal, signal, askForPower } = setting
  const { mark } = plan
  const witness = new Witness(plan.site)
  const shapes: CallShapes = new Map()
  const results: StepResult[] = []

  const ownFolder = mkdtempSync(join(folder, 'run-'))
  const { signIn, enterSecret, stop, readLog } = await startInstallation(cli, ownFolder, plan, shapes)
  try {
    const [one, two] = await Promise.all([signIn('first'), signIn('second')])
    const first = new Admin(one, { colleague: two, signal, showProgress: terminal.showProgress })
    const second = new Admin(two, { colleague: one, signal, showProgress: terminal.showProgress })
    const cast = { plan, mark, witness, first, second, signal, enterSecret, askForPower }

    for (const [index, step] of plan.steps.entries()) {
      terminal.print(`[${index + 1}/${plan.steps.length}] ${terminal.words.steps[step.name]}`)
      results.push(await takeStep(step, results, cast, terminal))
    }
    const channels = await Promise.allSettled([first.readChannel(), second.readChannel()])
    writeFileSync(join(ownFolder, 'chat.json'), JSON.stringify(channels, null, 1))
  } finally {
    await stop()
    terminal.print(terminal.words.steps.clean)
    const search = { mark, storages: listUsedStorages(plan.survey) }
    results.push(await measure('clean', terminal, () => requireClean(witness, search, terminal)))
    writeFileSync(join(ownFolder, 'quorum.log'), readLog())
  }
  return { results, shapes }
}

type Cast = Omit<Stage, keyof Plan['survey'] | 'note'>

async function takeStep(step: Step, earlier: StepResult[], cast: Cast, terminal: Terminal): Promise<StepResult> {
  const { plan, witness, signal } = cast
  const skip = explainSkip(step, earlier, cast, texts.en)
  if (skip) {
    terminal.print(`  - ${terminal.words.verdicts.skipped}. ${explainSkip(step, earlier, cast, terminal.words)}`)
    return { name: step.name, verdict: 'skipped', seconds: 0, note: skip }
  }

  return measure(step.name, terminal, async (note) => {
    // Ctrl-C also ends a short command such as `quorum secret set`, which is no failure of the step.
    await step.play({ ...plan.survey, ...cast, note }).finally(() => signal.throwIfAborted())
    if (step.name === 'join') plan.survey = await surveyAfterJoin(witness, plan.survey)
  })
}

/** Undefined if the step can be taken. */
function explainSkip(step: Step, earlier: StepResult[], { plan, signal }: Cast, words: Words): string | undefined {
  if (signal.aborted) return words.says.wasInterrupted

  const lacks = listLacks(step, plan.survey)
  if (lacks.length > 0) return describeLacks(lacks, words)

  const foundations = ['cluster', 'join', step.after]
  const missed = earlier.find(({ name, verdict }) => foundations.includes(name) && verdict !== 'passed')
  return missed && `${words.says.buildsOn} ${words.steps[missed.name]}.`
}

export async function requireClean(witness: Witness, search: Search, terminal: Terminal): Promise<void> {
  const { marked: leftovers, unmarked } = await cleanCluster(witness, search, terminal.printError)
  if (unmarked.length > 0)
    terminal.print(`${terminal.words.says.unmarked}\n${describeLeftovers(unmarked, terminal.words)}`)
  if (leftovers.length === 0) return

  const kinds = leftovers.map(({ kind }) => texts.en.leftovers[kind]).join(', ')
  const detail = `${describeLeftovers(leftovers, terminal.words)}\n${terminal.words.says.cleanAgain}`
  throw new StepFailure(`Left behind: ${kinds}.`, detail)
}

async function measure(
  name: StepName,
  terminal: Terminal,
  work: (note: Stage['note']) => Promise<void>,
): Promise<StepResult> {
  const began = performance.now()
  const notes: string[] = []
  let verdict: Verdict = 'passed'

  try {
    await work((sentence) => notes.push(sentence))
  } catch (error) {
    verdict = (error as Error).name === 'AbortError' ? 'interrupted' : 'failed'
    if (verdict === 'failed') {
      terminal.printError(error)
      // The text of any other error may have a name or an address.
      notes.push(error instanceof StepFailure ? error.message : 'An unexpected error, which only the terminal shows.')
    }
  }

  const seconds = Math.round((performance.now() - began) / 1000)
  terminal.print(`  ${verdict === 'passed' ? '✓' : '✗'} ${terminal.words.verdicts[verdict]}, ${seconds} s`)
  return { name, verdict, seconds, note: notes.join(' ') }
}
