/**
 * `npm run acceptance [-- FOLDER]`: plays the main job with the packed Quorum on the cluster that `quorum setup` has
 * connected in FOLDER, or on the simulator. docs/guide/first-day.md is its manual, and story.ts lists the steps.
 *
 * A run lists its plan and asks, takes the steps, removes what it has made, takes the same steps on the simulator to
 * compare Proxmox's answers, and prints the report.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { languageOption } from '../../src/app/cli/terminal-language.ts'
import { CliError } from '../../src/app/cli-error.ts'
import type { Language } from '../../src/core/language.ts'
import { waitForOwnTasks } from './clean.ts'
import { findLeftovers } from './leftovers.ts'
import { anyMark } from './marks.ts'
import { unpackQuorum } from './packed.ts'
import { describePlan, type Plan, planRun, requireFullView, type Wishes } from './plan.ts'
import { type Played, play, requireClean, type Setting } from './play.ts'
import { decideOutcome, type Outcome, type Reference, writeReport } from './report.ts'
import { playSimulated, replay } from './simulated.ts'
import { readSite } from './site.ts'
import { openTerminal } from './terminal.ts'
import { describeLeftovers } from './texts.ts'
import { Witness } from './witness.ts'

interface Flags extends Wishes {
  language: Language
  cluster?: string
  clean?: boolean
  yes?: boolean
  compare: boolean
}

const exitCodes: Record<Outcome, number> = { passed: 0, failed: 1, incomplete: 2 }

const addToList = (text: string, earlier: string[] = []): string[] => [...earlier, ...text.split(',')]

const program = new Command('npm run acceptance --')
  .description('Tests Quorum on a test cluster. See docs/guide/first-day.md.')
  .argument('[folder]', 'where you ran quorum setup; without it, the simulator is used')
  .option('--join', 'first build the cluster from bare hosts')
  .addOption(new Option('--host <addresses>', 'the hosts to join').argParser(addToList).implies({ join: true }))
  .option('--fingerprint <fingerprints>', 'of their certificates', addToList)
  .option('--drill <node>', 'also shut this node down')
  .addOption(new Option('--clean', 'only remove what earlier runs have left').conflicts(['join', 'drill']))
  .option('--cluster <name>', 'if quorum.yaml has several')
  .option('--no-compare', 'do not take the steps again on the simulator')
  .option('--yes', 'agree to the plan')
  .addOption(languageOption())
  .showHelpAfterError()
  .parse()

const flags = program.opts<Flags>()
const terminal = openTerminal(flags.language)
const { print, translate } = terminal

async function main(typedFolder: string | undefined): Promise<Outcome> {
  if (typedFolder === undefined) {
    if (flags.clean || flags.host || flags.cluster) throw new CliError(translate('needsFolder'))
    return withPackedQuorum(testSimulator)
  }

  // npm runs this in the clone's root, wherever the person is.
  const folder = resolve(process.env.INIT_CWD ?? '.', typedFolder)
  const site = readSite({ ...flags, folder }, process.env, terminal)
  await requireFullView(site, terminal)
  if (flags.clean) return cleanEarlierRuns(new Witness(site))

  const plan = await planRun(site, flags, terminal)
  print(describePlan(plan, terminal))
  if (!flags.yes) await terminal.confirm(translate('start'), '--yes')
  return withPackedQuorum((setting) => testCluster(plan, setting))
}

async function testSimulator(setting: Setting): Promise<Outcome> {
  print(translate('simulated'))
  const review = (plan: Plan) => print(describePlan(plan, terminal))
  const played = await playSimulated({ ...flags, pve: '9.2', review }, setting)
  return report(played.plan, played, 'is-simulator')
}

async function testCluster(plan: Plan, setting: Setting): Promise<Outcome> {
  const played = await play(plan, setting)
  if (!flags.compare || setting.signal.aborted) return report(plan, played, 'not-played')

  print(`\n${translate('comparing')}`)
  const brief = { ...terminal, showProgress: () => {} }
  // A fault of the simulator must not cost the report on the real cluster.
  const reference = await replay(plan, played, { ...setting, terminal: brief }).catch(terminal.printError)
  return report(plan, played, reference ?? 'not-played')
}

function report(plan: Plan, played: Played, reference: Reference): Outcome {
  print('')
  console.log(writeReport(plan, played, reference))
  return decideOutcome(played.results)
}

async function cleanEarlierRuns(witness: Witness): Promise<Outcome> {
  const search = { mark: anyMark }
  await waitForOwnTasks(witness, anyMark).catch(terminal.printError)
  const { marked, unmarked } = await findLeftovers(witness, search)

  if (marked.length > 0) {
    print(`${translate('found')}\n${describeLeftovers(marked, terminal.words)}`)
    if (!flags.yes) await terminal.confirm(translate('remove'), '--yes')
    await requireClean(witness, search, terminal)
  } else if (unmarked.length > 0) {
    print(`${translate('unmarked')}\n${describeLeftovers(unmarked, terminal.words)}`)
  }
  print(translate('isClean'))
  return 'passed'
}

/** The temporary folder is kept only after a failed step, for its log. */
async function withPackedQuorum(test: (setting: Setting) => Promise<Outcome>): Promise<Outcome> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-'))
  const signal = catchInterrupt()
  const askForPower = async (node: string) => print(`\u0007\n${translate('powerOn', { node })}\n`)
  let outcome: Outcome = 'incomplete'

  try {
    print(translate('packing'))
    outcome = await test({ cli: await unpackQuorum(folder), folder, terminal, signal, askForPower })
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    if (outcome === 'failed') print(`\n${translate('kept', { folder })}`)
    rmSync(outcome === 'failed' ? join(folder, 'package') : folder, { recursive: true, force: true })
  }
  return outcome
}

/** The first Ctrl-C aborts the signal, and the second one ends the process. */
function catchInterrupt(): AbortSignal {
  const interrupt = new AbortController()

  function onSignal(): void {
    print(`\n${translate(interrupt.signal.aborted ? 'cleanAgain' : 'interrupting')}`)
    if (interrupt.signal.aborted) process.exit(exitCodes.incomplete)
    interrupt.abort()
  }

  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, onSignal)
  // Ctrl-C also ends a `tee` behind this process. Writing to it must not end the clean-up.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {})
  return interrupt.signal
}

// The connections to Proxmox do not keep a process alive.
const keepAlive = setInterval(() => {}, 60_000)
const outcome = await main(program.args[0]).catch(terminal.printError)
process.exitCode = exitCodes[outcome ?? 'failed']
clearInterval(keepAlive)
