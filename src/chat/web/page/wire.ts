/** Types for the JSON that the web chat's server and page exchange. "Lab" means the simulated Proxmox cluster. */
import type { ListedMessage, MessageError, Table } from '../../../core/message.ts'
import type { TextNode } from '../../../core/text-node.ts'

/** A message from `GET /api/messages` or the event stream. */
export type ChatMessage = Omit<ListedMessage, 'at'> & {
  at?: string
  /** The author's display name from the configuration, if there is one. */
  authorName?: string
}

/** The response of `GET /api/history`. */
export interface History {
  /**
   * A `part` is a page or a thread, and `changes` continue what the client has. `lost` is the newest page of a channel
   * that no longer has the client's messages.
   */
  kind: 'part' | 'changes' | 'lost'
  messages: ChatMessage[]
  /** The time (ISO 8601) from which a page has every message. Omitted if there are no earlier ones. */
  from?: string
  /** Among `changes`, the IDs of the cards that have become private to somebody else. */
  withdrawn?: string[]
  /** The log that was read. Each has its own sequence numbers. */
  log: string
  /** The sequence number after which to follow the event stream. */
  seq: number
}

/** A channel. `at` is the post time (ISO 8601) of its newest non-private message, if it has one. */
export interface ListedChannel {
  name: string
  at?: string
}

export type ApiError = MessageError

/** An autocomplete suggestion. `value` replaces the entire text of the input. */
export interface Completion {
  value: string
  label: string
  note?: string
}

/** The response of `GET /api/lab`. */
export interface Lab {
  scenario: string
  /** When the scenario was loaded, at startup or by a reset, in seconds on the simulated clock. */
  startedAt: number
  clock: { now: string | number; speed: number }
  /** `null` if the nodes haven't formed a cluster. */
  quorate: boolean | null
  nodes: LabNode[]
  qdevice?: { votes: number; isVoting: boolean } | undefined
  guests: LabGuest[]
  storages: LabStorage[]
  tasks: LabTask[]
  /** Omitted for a student's cluster, which has no UPS. */
  ups?: LabUps
  /** Only set for a student's cluster, which comes from `GET /api/classroom/lab`. */
  course?: CourseState
}

export interface LabUps {
  mains: 'on' | 'off'
  chargePercent: number
}

export interface LabNode {
  name: string
  power: 'on' | 'off'
  network: 'up' | 'cut'
  online: boolean
  votes: number
  /** Whether the node itself reports that it has quorum. */
  quorate?: boolean
}

interface LabGuest {
  /** Proxmox's ID for the guest, such as `vm:100` or `ct:101`. */
  sid: string
  vmid: number
  name: string
  type: string
  node: string
  status: string
  template?: boolean
  /** The guest's HA state, such as `started`, if HA manages it. */
  ha?: string | { state?: string }
}

interface LabStorage {
  storage: string
  type: string
  shared: boolean
  /** The nodes that have this storage. If omitted, all nodes have it. */
  nodes?: string[]
}

export interface LabTask {
  upid: string
  status: string
  percent?: number
}

/**
 * An entry of `GET /api/clusters`: the part of a real cluster that the user may see. A user whose role is limited to
 * pools only gets the guests in those pools.
 */
export type ClusterOverview =
  | { kind: 'whole'; name: string; quorum: PanelQuorum; nodes: PanelNode[]; tasks: LabTask[] | undefined }
  | { kind: 'pools'; name: string; pools: string[]; guests: PanelGuests }
  | { kind: 'unreachable'; name: string }

export interface PanelQuorum {
  state: 'quorate' | 'lost' | 'standalone' | 'unknown'
  votes?: { present: number; expected: number }
}

export interface PanelNode {
  name: string
  /** `poweredOff` and `networkCut` only occur in a simulation, since we can't tell why a real node is offline. */
  condition: 'online' | 'offline' | 'unknown' | 'poweredOff' | 'networkCut'
  /** Set for a spare node, which is powered off on purpose. */
  isOffOnPurpose?: true
  votes?: { count: number; isQuorate: boolean }
  load?: { cpuPercent: number; memoryPercent: number }
  guests: PanelGuests
  storages: PanelStorage[]
}

export interface PanelGuests {
  shown: PanelGuest[]
  omittedCount: number
}

export interface PanelGuest extends Omit<LabGuest, 'type' | 'ha'> {
  /** The guest's state in the HA manager, or `undefined` if HA doesn't manage it. */
  ha: string | undefined
}

export interface PanelStorage extends LabStorage {
  /** Set if the node doesn't report the storage as available. */
  isUnknown?: boolean
}

/** The response of `GET /api/classroom`, which describes the current user's role in the course. */
export interface Member {
  /** The user's private channel. */
  channel: string
  mayStudy: boolean
  isTeacher: boolean
  name: string | undefined
  personalPin: string | undefined
}

export interface CourseState {
  lesson: Lesson | undefined
  passedCount: number
  lessonCount: number
}

export interface Lesson {
  /** The lesson's number, or 0 for the exam. */
  number: number
  title: string
  explanation: string
  task: string
  formatted?: { explanation?: TextNode[]; task?: TextNode[] }
  isPassed: boolean
  /** Set if the grade for the lesson's challenge, or for the exam, is below the pass mark. */
  isFailed?: boolean
  /** If false, the lesson needs no cluster panel. */
  usesCluster: boolean
  /** A warning about the penalty for cutting a node's power or network. Only set during an exam. */
  cutWarning?: string
  buttons: { label: string; line: string }[]
}

/** The response of `GET /api/classroom/students`. */
export interface Roster {
  size: number
  table: Table
  /** The identity of the student in each row of `table`. */
  identities: string[]
  /** The identities of the students on the class list who haven't joined yet. */
  notJoined: string[]
  /** One `[name, PIN]` row per student. */
  personalPins: string[][]
  /** With `automatic`, each student's first exam attempt counts, whenever they take it. */
  exam: 'automatic' | 'open' | 'closed'
  examText: string
  invitation?: Invitation
}

/** The response of `GET /api/classroom/grades`. */
export interface Gradebook {
  /** The lesson titles, with their numbers. */
  titles: string[]
  /** The legend: each symbol that can appear in place of a grade, with its meaning. */
  signs: string[]
  /** The headings of the means, and the sentence that explains them. */
  meanTexts: Record<'soFar' | 'final' | 'done' | 'meanRule', string>
  /** Set if students have grades in lessons that aren't loaded. */
  warning: string | undefined
  /** The lowest passing grade, out of 10. */
  passMark: number
  students: GradedStudent[]
}

export interface GradedStudent {
  identity: string
  name: string
  lessons: GradebookEntry[]
  exam: GradebookEntry
  /** The final mean, in which work that isn't done counts as 0. */
  mean: GradebookMean['value']
  isMeanPassed: GradebookMean['isPassed']
  /** The mean of the `gradedCount` grades that the student has. */
  soFar: GradebookMean
  gradedCount: number
  requiredCount: number
}

export interface GradebookMean {
  /** Undefined while the student has no grade. */
  value: number | undefined
  /** Undefined while it is too early to tell. */
  isPassed: boolean | undefined
}

export interface GradebookEntry {
  stage: 'not-begun' | 'begun' | 'guided-passed' | 'in-challenge' | 'graded' | 'passed'
  stageText: string
  /** The grade, or a symbol for the stage. */
  sign: string
  grade: number | undefined
  /** Whether the grade is a pass, or `undefined` if there is no grade. */
  isPassed: boolean | undefined
  /** Says whether the grade is a pass and, for a challenge, how it was calculated. */
  resultText: string | undefined
  hintCount: number
  wrongAnswerCount: number
  minutes: number
}

export interface Invitation {
  url: string
  pin: string
}
