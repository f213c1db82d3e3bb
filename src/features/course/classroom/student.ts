/** What the `learn` commands use. docs/develop/architecture.md shows how a student's lab is kept apart from everything else. */
import type { Language } from '../../../core/language.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { Weights } from '../platforms.ts'

/** The name of every student's cluster, for the services that ask for one. */
export const practiceCluster = 'practice'

export interface Student {
  progress(): Progress
  saveProgress(progress: Progress): Promise<void>
  cluster: StudentCluster
}

export interface StudentCluster {
  /** Reads the cluster through its API, as commands do. A reset replaces the client. */
  proxmox(): Proxmox
  /** The hardware as it really is, also while no node answers. */
  nodes(): NodeSwitches[]
  /** Replaces the cluster, its clock, jobs, incidents and drill reports, after this command and before the next one. */
  reset(state: StartingState): Promise<void>
  /** @throws Error if the cluster has no such node */
  change(change: HardwareChange): void
  /** Simulated seconds per real second. */
  speed(): number
  setSpeed(speed: number): void
}

export interface NodeSwitches {
  name: string
  power: 'on' | 'off' | 'booting' | 'stopping'
  network: 'up' | 'cut'
  hasPulledDisk: boolean
}

/** What a person would do by hand in the server room. */
export interface HardwareChange {
  kind: 'cut-power' | 'restore-power' | 'cut-network' | 'restore-network' | 'cut-disk' | 'restore-disk'
  node: string
}

/** A scenario of the simulator, and what is done to it before the student gets it. The steps take no real time. */
export interface StartingState {
  /** `empty`: three hosts in no cluster. `cluster`: three nodes with shared storages and a template. */
  scenario: 'empty' | 'cluster'
  steps: readonly StartingStep[]
}

export type StartingStep =
  | ApiCall
  | HardwareChange
  | { kind: 'wait'; seconds: number }
  | { kind: 'boot-from-usb'; node: string }

/** A call as root@pam, on the node that the path names or else on pve1. The next step waits for the end of its task. */
export interface ApiCall {
  kind: 'call'
  method: 'POST' | 'PUT' | 'DELETE'
  path: string
  params: Readonly<Record<string, string | number>>
}

/** Stored as JSON. */
export interface Progress {
  /** The id of the open lesson. A student who has only joined has none. */
  lessonId?: string
  /** By the id of the lesson. */
  results: Record<string, LessonResult>
  /** The latest weights with which the student has compared the platforms in the open lesson. */
  triedWeights?: Weights[]
}

export interface LessonResult {
  /** A check has found nothing missing, so the question can be answered. */
  isTaskDone?: boolean
  /** ISO 8601: when the question was first answered correctly. */
  passedAt?: string
  wrongAnswerCount?: number
  checkCount: number
  hintCount: number
}

/** The open lesson, as the page shows it next to the chat. In texts, `/pve …` between backticks can be clicked. */
export interface LessonView {
  /** From 1. */
  number: number
  title: string
  explanation: string
  task: string
  isPassed: boolean
  /** Each sends its line to the chat. */
  buttons: { label: string; line: string }[]
}

/** What the page and the teacher's reports know of the lessons. */
export interface Course {
  /** In the order of the course. */
  lessons: readonly { id: string; title: Record<Language, string>; isOptional?: boolean }[]
  /** Undefined while no lesson is open. */
  view(progress: Progress, language: Language): LessonView | undefined
}
