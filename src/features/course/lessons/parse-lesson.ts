/**
 * Parses the YAML text of a course lesson. If the lesson has mistakes, we return them as "faults" instead, each with
 * its line number and a message in English and Spanish.
 *
 * A lesson's challenge has placeholders such as `${node}`, which are filled with different values for each student (a
 * "draw"), and it can only be validated once they are filled. We validate a teacher's challenge with every value of
 * every placeholder, so that the teacher sees a mistake before a student does.
 *
 * Some things can't be checked from the text alone: whether a starting state works on a simulated cluster, whether a
 * challenge leaves anything to do, and whether the commands that the lesson mentions exist. We return these as "trials"
 * for the caller to run, along with the fault to report if a trial fails.
 */
import type { z } from 'zod'
import { type Path, pathText } from '../../../config/faults.ts'
import type { Source } from '../../../config/source.ts'
import { readYaml, translateIssue } from '../../blueprints/blueprint.ts'
import { describeBlueprintFault } from '../../blueprints/describe.ts'
import type { BlueprintFault } from '../../blueprints/schema.ts'
import { blueprintEn, blueprintEs } from '../../blueprints/texts.ts'
import { anyValue } from '../checks/schema.ts'
import type { DrawnTask, Lesson, LessonTask, LessonText, ManualSteps } from '../lesson.ts'
import { shuffle } from '../seeded.ts'
import {
  type DrawnValues,
  type DrawPool,
  drawSchema,
  drawValues,
  fillPlaceholders,
  listCoveringDraws,
  listPlaceholders,
} from './draw.ts'
import { listNamedCommands } from './named-commands.ts'
import { type ChallengeFile, challengeSchema, type LessonFile, lessonSchema } from './schema.ts'
import type { Start } from './start-schema.ts'
import { toStartingState } from './start-steps.ts'
import { describeLessonFault } from './values.ts'

export interface LessonFault {
  line: number
  /** The path of the invalid key, such as `checks[0].state`. Empty if the fault concerns the whole file. */
  path: string
  says: LessonText
}

/** A starting state to try out on a simulated cluster before students get it. */
export interface StartTrial {
  start: Start
  /** Builds the fault for a step that the simulator rejected. `path` is relative to the `start` key. */
  describeRefusal(path: Path, reason: string): LessonFault
}

/** One draw of the challenge. Its goal must not already be met in the starting state. */
export interface ChallengeTrial {
  task: LessonTask
  faultIfMet: LessonFault
}

/** A command that the lesson mentions, to be looked up in Quorum's command catalogue. */
export interface CommandTrial {
  line: string
  faultIfUnknown: LessonFault
  describeUnknownArgument(argument: string): LessonFault
}

export interface Trials {
  starts: StartTrial[]
  challenges: ChallengeTrial[]
  commands: CommandTrial[]
  /** Likely mistakes that need no trial, and don't keep the lesson from loading. */
  warnings: LessonFault[]
}

export type ParsedLesson = { lesson: Lesson; trials: Trials } | { faults: LessonFault[] }

/**
 * How many draws become trials, each of which needs a simulated cluster. Three are enough for every placeholder in a
 * pool of nodes to get each of the three nodes.
 */
const maxTriedDraws = 3

type Identity = Pick<Lesson, 'id' | 'isBuiltIn'>

/**
 * The YAML reader's errors that we ignore in prose, where curly quotes are intentional and emoji contain invisible
 * characters.
 */
const allowedInProse: readonly string[] = ['curly-quotes', 'invisible-character', 'no-break-space']
/** Matches the paths of keys that hold prose, such as `question.text` or `hints[0]`. */
const proseKey = /(?:^|\.)(?:title|explanation|goal|steps|hints|text|feedback|says|clicks)\b/

/** Returns the lesson and its trials, or the faults of the file if there are any. */
export function parseLesson(text: string, identity: Identity): ParsedLesson {
  const { source, faults: yamlFaults } = readYaml(text)
  const syntaxFaults = yamlFaults.filter(({ code, path }) => !(allowedInProse.includes(code) && proseKey.test(path)))
  if (!source || syntaxFaults.length > 0) return { faults: syntaxFaults.map(toLessonFault) }

  // Validate everything except the challenge, which is the only place where placeholders are allowed.
  const validator = new LessonValidator(source)
  const file = validator.parse(lessonSchema, source.data, [])
  const { challenge, ...guided } = source.data as Record<string, unknown>
  validator.refuseUnknownPlaceholders(guided, [], [])

  // Validate the challenge once per draw. Skip this for built-in lessons, whose draws are all covered by tests.
  const pools = challenge === undefined ? [] : validator.readPools(challenge)
  const draws = challenge === undefined || identity.isBuiltIn || !pools ? [] : listCoveringDraws(pools)
  const filledChallenges = draws.map((drawn) => fillPlaceholders(challenge, drawn))
  const challenges = filledChallenges.map((filled) => validator.parse(challengeSchema, filled, ['challenge']))

  const faults = validator.listFaults()
  if (!file || !pools || faults.length > 0) return { faults }

  // The text is valid. List what is left for the caller to try out on a simulated cluster or look up.
  const trials: Trials = {
    starts: [validator.planTrial(file.start, ['start'])],
    challenges: draws
      .slice(0, maxTriedDraws)
      .map((drawn, index) => validator.planChallengeTrial(toTask(challenges[index]!, file.start), drawn)),
    commands: [
      ...validator.planCommandTrials(guided, []),
      ...filledChallenges.flatMap((filled) => validator.planCommandTrials(filled, ['challenge'])),
    ],
    warnings: [
      ...validator.findAbsentGuests(toTask(file, file.start), []),
      ...challenges.flatMap((filled) => validator.findAbsentGuests(toTask(filled!, file.start), ['challenge'])),
    ],
  }
  const challengeStart = challenges[0]?.start
  if (challengeStart) trials.starts.push(validator.planTrial(challengeStart, ['challenge', 'start']))
  return { lesson: toLesson(file, pools, identity), trials }
}

/** Validates the parts of one lesson file, and collects the faults with their line numbers. */
class LessonValidator {
  readonly #source: Source
  readonly #faults: LessonFault[] = []

  constructor(source: Source) {
    this.#source = source
  }

  /** Parses `data`, or records its faults and returns `undefined`. `path` is the data's location in the file. */
  parse<T>(schema: z.ZodType<T>, data: unknown, path: Path): T | undefined {
    const parsed = schema.safeParse(data, { reportInput: true })
    if (parsed.success) return parsed.data

    for (const issue of parsed.error.issues) {
      const faults = translateIssue({ ...issue, path: [...path, ...issue.path] }, this.#source)
      this.#faults.push(...faults.map(toLessonFault))
    }
    return undefined
  }

  /** Parses the challenge's `draw` key. Returns `undefined` if it's invalid or lacks a name that the challenge uses. */
  readPools(challenge: unknown): DrawPool[] | undefined {
    const { draw = {} } = challenge as { draw?: unknown }
    const pools = this.parse(drawSchema, draw, ['challenge', 'draw'])
    if (!pools) return undefined

    const faultCount = this.#faults.length
    this.refuseUnknownPlaceholders(challenge, ['challenge'], pools)
    return this.#faults.length === faultCount ? pools : undefined
  }

  /** Records a fault for each `${name}` that isn't defined by the pools. */
  refuseUnknownPlaceholders(data: unknown, path: Path, pools: readonly DrawPool[]): void {
    const drawnNames = pools.flatMap(({ names }) => names)
    for (const place of listPlaceholders(data, path).filter(({ name }) => !drawnNames.includes(name))) {
      this.#faults.push(this.#locate(place.path, describeLessonFault('not-drawn', { name: `\${${place.name}}` })))
    }
  }

  planTrial(start: Start, startPath: Path): StartTrial {
    const describeRefusal = (path: Path, reason: string): LessonFault =>
      this.#locate([...startPath, ...path], describeLessonFault('start-refused', { reason }))
    return { start, describeRefusal }
  }

  planChallengeTrial(task: LessonTask, drawn: DrawnValues): ChallengeTrial {
    const values = [...drawn].map(([name, value]) => `${name}: ${value}`)
    const says = describeLessonFault('met-at-start', { draw: values.length > 0 ? ` (${values.join(', ')})` : '' })
    return { task, faultIfMet: this.#locate(['challenge', 'checks'], says) }
  }

  planCommandTrials(data: unknown, dataPath: Path): CommandTrial[] {
    return listNamedCommands(data, dataPath).map(({ line, path }) => ({
      line,
      faultIfUnknown: this.#locate(path, describeLessonFault('unknown-command', { line })),
      describeUnknownArgument: (argument) =>
        this.#locate(path, describeLessonFault('unknown-argument', { line, argument })),
    }))
  }

  /** Finds checks of a guest that the start lacks, unless a check says with `is` which kind the student creates. */
  findAbsentGuests({ checks, vmidByName }: LessonTask, taskPath: Path): LessonFault[] {
    const startNames = [...vmidByName.keys()]
    const createdNames = checks.flatMap((check) => (check.kind === 'guest' && check.is ? check.guest : []))
    const knownNames = [anyValue, ...startNames, ...createdNames].map((name) => name.toLowerCase())

    return checks.flatMap((check, index) => {
      if (check.kind !== 'guest' || knownNames.includes(check.guest.toLowerCase())) return []

      const says = describeLessonFault('absent-guest', { name: check.guest, names: startNames.join(', ') || '-' })
      return this.#locate([...taskPath, 'checks', index, 'guest'], says)
    })
  }

  listFaults(): LessonFault[] {
    return listOncePerPlace(this.#faults)
  }

  #locate(path: Path, says: LessonText): LessonFault {
    return { line: this.#source.at(path).line, path: pathText(path), says }
  }
}

/** Deduplicates faults by position and sorts them by line. A fault in the challenge is found once for every draw. */
export function listOncePerPlace(faults: readonly LessonFault[]): LessonFault[] {
  const byPlace = new Map(faults.map((fault) => [`${fault.line} ${fault.path}`, fault]))
  return [...byPlace.values()].sort((a, b) => a.line - b.line)
}

/**
 * Converts a validation error to a `LessonFault`. Errors from the lesson schemas already carry their message, while
 * those from the schemas shared with blueprints only have a code.
 */
export function toLessonFault(fault: BlueprintFault & { says?: LessonText }): LessonFault {
  const says = fault.says ?? {
    en: describeBlueprintFault(fault, { blueprint: blueprintEn }),
    es: describeBlueprintFault(fault, { blueprint: blueprintEs }),
  }
  return { line: fault.line, path: fault.path, says }
}

/** Builds the lesson. Its challenge stays unparsed until `drawChallenge` fills in one student's values. */
function toLesson(file: LessonFile, pools: readonly DrawPool[], identity: Identity): Lesson {
  const { title, explanation, picture, terms, steps, start, challenge } = file

  function drawTask(seed: number, stored: DrawnValues): DrawnTask {
    const drawn = drawValues(pools, seed, stored)
    const parsed = challengeSchema.safeParse(fillPlaceholders(challenge, drawn))
    if (parsed.success) return { ...shuffleAnswers(toTask(parsed.data, start), seed), drawn: Object.fromEntries(drawn) }

    // After an edit of the lesson file, the stored values may no longer be valid. Draw new ones in that case.
    if (stored.size > 0) return drawTask(seed, new Map())
    throw parsed.error
  }

  // Cache the drawn challenges, because an open page polls for the student's challenge every second.
  const taskByDraw = new Map<string, DrawnTask>()
  function drawChallenge(seed: number, stored: DrawnTask['drawn'] = {}): DrawnTask {
    const key = JSON.stringify([seed, stored])
    const task = taskByDraw.get(key) ?? drawTask(seed, new Map(Object.entries(stored)))
    taskByDraw.set(key, task)
    return task
  }

  return {
    ...identity,
    isOptional: file.optional,
    title,
    explanation,
    picture,
    terms,
    inProxmox: file.proxmox.map(toManualSteps),
    guided: { ...toTask(file, start), steps },
    drawChallenge: challenge === undefined ? undefined : drawChallenge,
  }
}

/** Converts the guided part or a filled-in challenge. One without its own `start` uses the lesson's. */
function toTask(part: Omit<ChallengeFile, 'draw'>, lessonStart: Start): LessonTask {
  const { start = lessonStart, goal, checks, hints, question } = part
  const vmidByName = new Map(start.blueprint.guests.map(({ name, id }) => [name, id]))
  return { start: toStartingState(start), vmidByName, goal, checks, hints, question }
}

function shuffleAnswers(task: LessonTask, seed: number): LessonTask {
  return { ...task, question: { ...task.question, answers: shuffle(task.question.answers, seed, 'answers') } }
}

function toManualSteps({ title, shell, clicks }: LessonFile['proxmox'][number]): ManualSteps {
  const en = { shell, clicks: clicks.map((click) => click.en) }
  const es = { shell, clicks: clicks.map((click) => click.es) }
  return { title, explain: { en, es } }
}
