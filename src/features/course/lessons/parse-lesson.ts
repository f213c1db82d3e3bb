/**
 * Parses the YAML text of a lesson, or lists its mistakes ("faults") with their lines, in both languages.
 *
 * The challenge of a lesson has placeholders such as `${node}`, which are filled differently for each student, so it
 * can be validated only once they are filled. A teacher's challenge is validated with every value of every placeholder,
 * so that the teacher sees a mistake before a student does. The starting states are returned as trials, because only a
 * simulated cluster shows whether they work, and whether a challenge leaves anything to do.
 */
import type { z } from 'zod'
import { type Path, pathText } from '../../../config/faults.ts'
import type { Source } from '../../../config/source.ts'
import { readYaml, translateIssue } from '../../blueprints/blueprint.ts'
import { describeBlueprintFault } from '../../blueprints/describe.ts'
import type { BlueprintFault } from '../../blueprints/schema.ts'
import { blueprintEn, blueprintEs } from '../../blueprints/texts.ts'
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
  /** Such as `checks[0].state`. It is empty for a fault of the whole file. */
  path: string
  says: LessonText
}

/** A starting state, to be tried on a simulated cluster before students get it. */
export interface StartTrial {
  start: Start
  /** @param path below `start` */
  describeRefusal(path: Path, reason: string): LessonFault
}

/** One draw of the challenge, whose goal must not be met on its starting state. */
export interface ChallengeTrial {
  task: LessonTask
  faultIfMet: LessonFault
}

/** A command that the file names, to be looked up in the catalogue. */
export interface CommandTrial {
  line: string
  faultIfUnknown: LessonFault
}

export interface Trials {
  starts: StartTrial[]
  challenges: ChallengeTrial[]
  commands: CommandTrial[]
}

export type ParsedLesson = { lesson: Lesson; trials: Trials } | { faults: LessonFault[] }

/** Each needs a simulated cluster. Three give each name of a pool of nodes each node. */
const maxTriedDraws = 3

type Identity = Pick<Lesson, 'id' | 'isBuiltIn'>

/** People put curly quotes into prose on purpose, and emoji have invisible characters. */
const allowedInProse: readonly string[] = ['curly-quotes', 'invisible-character', 'no-break-space']
const proseKey = /(?:^|\.)(?:title|explanation|goal|steps|hints|text|feedback|says|clicks)\b/

export function parseLesson(text: string, identity: Identity): ParsedLesson {
  const { source, faults: yamlFaults } = readYaml(text)
  const syntaxFaults = yamlFaults.filter(({ code, path }) => !(allowedInProse.includes(code) && proseKey.test(path)))
  if (!source || syntaxFaults.length > 0) return { faults: syntaxFaults.map(toLessonFault) }

  const reader = new FileReader(source)
  const file = reader.parse(lessonSchema, source.data, [])
  const { challenge, ...guided } = source.data as Record<string, unknown>
  reader.refuseUnknownPlaceholders(guided, [], [])

  // Tests try every draw of the built-in lessons, so a start of Quorum need not.
  const pools = challenge === undefined ? [] : reader.readPools(challenge)
  const draws = challenge === undefined || identity.isBuiltIn || !pools ? [] : listCoveringDraws(pools)
  const filledChallenges = draws.map((drawn) => fillPlaceholders(challenge, drawn))
  const challenges = filledChallenges.map((filled) => reader.parse(challengeSchema, filled, ['challenge']))

  const faults = reader.listFaults()
  if (!file || !pools || faults.length > 0) return { faults }

  const trials: Trials = {
    starts: [reader.planTrial(file.start, ['start'])],
    challenges: draws
      .slice(0, maxTriedDraws)
      .map((drawn, index) => reader.planChallengeTrial(toTask(challenges[index]!, file.start), drawn)),
    commands: [
      ...reader.planCommandTrials(guided, []),
      ...filledChallenges.flatMap((filled) => reader.planCommandTrials(filled, ['challenge'])),
    ],
  }
  const challengeStart = challenges[0]?.start
  if (challengeStart) trials.starts.push(reader.planTrial(challengeStart, ['challenge', 'start']))
  return { lesson: toLesson(file, pools, identity), trials }
}

/** Collects the faults of one file. */
class FileReader {
  readonly #source: Source
  readonly #faults: LessonFault[] = []

  constructor(source: Source) {
    this.#source = source
  }

  /** There is no result if the data has faults. @param path where the data is in the file */
  parse<T>(schema: z.ZodType<T>, data: unknown, path: Path): T | undefined {
    const parsed = schema.safeParse(data, { reportInput: true })
    if (parsed.success) return parsed.data

    for (const issue of parsed.error.issues) {
      const faults = translateIssue({ ...issue, path: [...path, ...issue.path] }, this.#source)
      this.#faults.push(...faults.map(toLessonFault))
    }
    return undefined
  }

  /** There is no result if `draw` has faults, or lacks a name that the challenge uses. */
  readPools(challenge: unknown): DrawPool[] | undefined {
    const { draw = {} } = challenge as { draw?: unknown }
    const pools = this.parse(drawSchema, draw, ['challenge', 'draw'])
    if (!pools) return undefined

    const faultCount = this.#faults.length
    this.refuseUnknownPlaceholders(challenge, ['challenge'], pools)
    return this.#faults.length === faultCount ? pools : undefined
  }

  /** Refuses each `${name}` that the pools do not draw. */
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
    }))
  }

  listFaults(): LessonFault[] {
    return listOncePerPlace(this.#faults)
  }

  #locate(path: Path, says: LessonText): LessonFault {
    return { line: this.#source.at(path).line, path: pathText(path), says }
  }
}

/** A fault of the challenge is found once for each draw, and is listed once. */
export function listOncePerPlace(faults: readonly LessonFault[]): LessonFault[] {
  const byPlace = new Map(faults.map((fault) => [`${fault.line} ${fault.path}`, fault]))
  return [...byPlace.values()].sort((a, b) => a.line - b.line)
}

/** The schemas of a lesson put their own sentence into a fault. Those of a blueprint name it by its code. */
export function toLessonFault(fault: BlueprintFault & { says?: LessonText }): LessonFault {
  const says = fault.says ?? {
    en: describeBlueprintFault(fault, { blueprint: blueprintEn }),
    es: describeBlueprintFault(fault, { blueprint: blueprintEs }),
  }
  return { line: fault.line, path: fault.path, says }
}

function toLesson(file: LessonFile, pools: readonly DrawPool[], identity: Identity): Lesson {
  const { title, explanation, picture, terms, steps, start, challenge } = file

  function drawTask(seed: number, stored: DrawnValues): DrawnTask {
    const drawn = drawValues(pools, seed, stored)
    const parsed = challengeSchema.safeParse(fillPlaceholders(challenge, drawn))
    if (parsed.success) return { ...shuffleAnswers(toTask(parsed.data, start), seed), drawn: Object.fromEntries(drawn) }

    // An edit can give a name another meaning, so that its stored value no longer fits.
    if (stored.size > 0) return drawTask(seed, new Map())
    throw parsed.error
  }

  // Challenges are cached, because an open page asks for the student's challenge every second.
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
    inProxmox: file.proxmox.map(toProxmoxWay),
    guided: { ...toTask(file, start), steps },
    drawChallenge: challenge === undefined ? undefined : drawChallenge,
  }
}

function toTask(part: Omit<ChallengeFile, 'draw'>, lessonStart: Start): LessonTask {
  const { start = lessonStart, goal, checks, hints, question } = part
  const vmidByName = new Map(start.blueprint.guests.map(({ name, id }) => [name, id]))
  return { start: toStartingState(start), vmidByName, goal, checks, hints, question }
}

function shuffleAnswers(task: LessonTask, seed: number): LessonTask {
  return { ...task, question: { ...task.question, answers: shuffle(task.question.answers, seed, 'answers') } }
}

function toProxmoxWay({ title, shell, clicks }: LessonFile['proxmox'][number]): ManualSteps {
  const en = { shell, clicks: clicks.map((click) => click.en) }
  const es = { shell, clicks: clicks.map((click) => click.es) }
  return { title, explain: { en, es } }
}
