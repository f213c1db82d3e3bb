/** The JSON that the web chat's server and its page exchange. "Lab" is the simulated Proxmox cluster. */
import type { ListedMessage, MessageError, Table } from '../../../core/message.ts'
import type { TextNode } from '../../../core/text-node.ts'

/** An entry of GET /api/messages and of the stream. */
export type ChatMessage = Omit<ListedMessage, 'at'> & {
  at?: string
  /** The author's name in the configuration, if it has one. */
  authorName?: string
}

/** `at`: when the newest message for everybody was posted, ISO 8601; absent in a channel without one. */
export interface ListedChannel {
  name: string
  at?: string
}

export type ApiError = MessageError

/** `value` is the whole new text of the input line. */
export interface Completion {
  value: string
  label: string
  note?: string
}

/** The answer of GET /api/lab. */
export interface Lab {
  scenario: string
  /** When the scenario was loaded, at the start or by a reset, in seconds of the simulated clock. */
  startedAt: number
  clock: { now: string | number; speed: number }
  /** null if the nodes are not in a cluster. */
  quorate: boolean | null
  nodes: LabNode[]
  qdevice?: { votes: number; isVoting: boolean } | undefined
  guests: LabGuest[]
  storages: LabStorage[]
  tasks: LabTask[]
  /** A student's cluster has none. */
  ups?: LabUps
  /** Only a student's cluster has it: GET /api/classroom/lab. */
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
  /** What the node itself reports. */
  quorate?: boolean
}

interface LabGuest {
  sid: string
  vmid: number
  name: string
  type: string
  node: string
  status: string
  template?: boolean
  ha?: string | { state?: string }
}

interface LabStorage {
  storage: string
  type: string
  shared: boolean
  /** Absent: on every node. */
  nodes?: string[]
}

export interface LabTask {
  upid: string
  status: string
  percent?: number
}

/** An entry of GET /api/clusters: a real cluster, as far as the person may see it. */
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
  /** Only a simulation knows why a node is offline. */
  condition: 'online' | 'offline' | 'unknown' | 'poweredOff' | 'networkCut'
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
  /** The state in the HA manager; undefined if HA does not manage the guest. */
  ha: string | undefined
}

export interface PanelStorage extends LabStorage {
  /** Its node does not report it as available. */
  isUnknown?: boolean
}

/** The answer of GET /api/classroom: what the person who asks is in the course. */
export interface Member {
  /** The person's private channel. */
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
  number: number
  title: string
  explanation: string
  task: string
  formatted?: { explanation?: TextNode[]; task?: TextNode[] }
  isPassed: boolean
  /** The challenge or the exam has a grade below the pass mark. */
  isFailed?: boolean
  /** What it costs to cut the power or the network of a node. Only a running exam has it. */
  cutWarning?: string
  buttons: { label: string; line: string }[]
}

/** The answer of GET /api/classroom/students. */
export interface Roster {
  size: number
  table: Table
  /** The account of the student in each row of the table. */
  identities: string[]
  /** The accounts of those on the class list who have not joined yet. */
  notJoined: string[]
  /** Rows of a name and its PIN. */
  personalPins: string[][]
  /** `automatic`: each student's first exam counts, whenever they take it. */
  exam: 'automatic' | 'open' | 'closed'
  examText: string
  invitation?: Invitation
}

/** The answer of GET /api/classroom/grades. */
export interface Gradebook {
  /** The numbered titles of the lessons. */
  titles: string[]
  /** Each sign that stands in place of a grade, with its meaning. */
  signs: string[]
  /** The lowest grade that passes, out of 10. */
  passMark: number
  students: GradedStudent[]
}

export interface GradedStudent {
  identity: string
  name: string
  lessons: GradebookEntry[]
  exam: GradebookEntry
  mean: number
  isMeanPassed: boolean
}

export interface GradebookEntry {
  stage: 'not-begun' | 'begun' | 'guided-passed' | 'in-challenge' | 'graded' | 'passed'
  stageText: string
  /** The grade, or the sign of the stage. */
  sign: string
  grade: number | undefined
  /** Undefined without a grade. */
  isPassed: boolean | undefined
  /** Whether the grade passes, and for a challenge how it came about. */
  resultText: string | undefined
  hintCount: number
  wrongAnswerCount: number
  minutes: number
}

export interface Invitation {
  url: string
  pin: string
}
