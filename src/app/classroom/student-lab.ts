/**
 * A student's running lab: their simulated cluster and the Quorum installation that manages it.
 *
 * The student's record refers to the cluster by an ID. A reset, such as at the start of a lesson, only writes a new ID
 * and starting state to the record. `Seat` then sees `isReplaced`, discards this lab and starts a new one. That way the
 * command that requested the reset can still finish and reply.
 *
 * A cluster is saved to a file before the chat reports a change, and periodically, but not while a Proxmox task runs.
 * After a crash, the student gets the last saved cluster, or the lesson's starting state if there is none.
 *
 * The installation runs inside the bot process, with its own worker, key, Redis prefix and configuration. Commands need
 * not filter by student, because their services see only that student's data. Its client reaches the simulator through
 * a pipe, which saves the cost of TLS.
 */

import { setFlagsFromString } from 'node:v8'
import { CardStage } from '../../core/cards/outbox.ts'
import type { ChangePlan } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { Order } from '../../core/order.ts'
import type { Preferences } from '../../core/services.ts'
import { steadyNow } from '../../core/time.ts'
import { addActiveTime } from '../../features/course/classroom/effort.ts'
import { endExamNotice } from '../../features/course/classroom/exam-notice.ts'
import { notice } from '../../features/course/classroom/notices.ts'
import { SerialQueue } from '../../features/course/classroom/serial-queue.ts'
import type { Student } from '../../features/course/classroom/student.ts'
import {
  languageOf,
  newClusterId,
  type StudentFiles,
  type StudentRecord,
} from '../../features/course/classroom/student-files.ts'
import { StudentOutbox } from '../../features/course/classroom/student-outbox.ts'
import { isInCountedExam } from '../../features/course/exam/attempt.ts'
import { withPrice } from '../../features/course/exam/prices.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { type LabState, labState } from '../../simulator/lab-state.ts'
import { canSave, restoreCluster, saveCluster, settle } from '../../simulator/saved-cluster.ts'
import type { RunningSim } from '../../simulator/sim.ts'
import { readExamState } from './class-exam.ts'
import { readHistory, recordHistory } from './cluster-history.ts'
import { nameReadyMadeCluster, withClusterIdentity } from './cluster-identity.ts'
import { deleteInstallation, type Host, type StudentInstallation, startInstallation } from './installation.ts'
import { changeHardware, switchesOf } from './run-step.ts'
import { StepFailed, startSimulation } from './simulation.ts'

const maxKeptChanges = 100

/** The `learn` commands that change the simulated hardware. The other `learn` commands only navigate the course. */
const hardwareCommands = ['learn cut', 'learn restore']

export class StudentLab {
  readonly #host: Host
  readonly #files: StudentFiles
  readonly #record: StudentRecord
  readonly #outbox: StudentOutbox
  readonly #clusterWrites = new SerialQueue()
  readonly student: Student
  #lastLineAtMs = steadyNow()
  #sim!: RunningSim
  #installation!: StudentInstallation
  /** The ID of the running cluster. After a reset, it differs from the ID in the record. */
  #clusterId!: string

  private constructor(host: Host, files: StudentFiles, record: StudentRecord) {
    this.#host = host
    this.#files = files
    this.#record = record
    this.#outbox = new StudentOutbox(record, host.runtime, {
      // `#sim` isn't set yet when we send the notice that a saved cluster is corrupt.
      present: (message, language) => (this.#sim ? withClusterIdentity(message, this.#sim, language) : message),
      saveCluster: () => this.#saveOrLog(),
    })
    this.student = this.#createStudent()
  }

  static async start(host: Host, files: StudentFiles, record: StudentRecord): Promise<StudentLab> {
    // Relax the limit set by `limitGarbage`, which would make a class run a full garbage collection every few seconds.
    setFlagsFromString('--heap-growing-percent=100')

    const lab = new StudentLab(host, files, record)
    lab.#sim = await lab.#loadCluster()
    lab.#clusterId = record.clusterId
    nameReadyMadeCluster(lab.#sim, record.startingState)
    recordHistory(lab.#sim.cluster)

    try {
      await lab.#startInstallation()
    } catch (error) {
      await lab.#sim.close()
      throw error
    }
    return lab
  }

  get services(): DispatchServices {
    return this.#installation.services
  }

  get record(): StudentRecord {
    return this.#record
  }

  get sim(): RunningSim {
    return this.#sim
  }

  /** Whether the cluster has been reset, which makes this lab obsolete. */
  get isReplaced(): boolean {
    return this.#clusterId !== this.#record.clusterId
  }

  get #language(): Language {
    return languageOf(this.#record)
  }

  state = (): LabState => labState(this.#sim.cluster)

  /** Creates the interface through which the course's commands read and change this student's progress and cluster. */
  #createStudent(): Student {
    return {
      lessons: this.#host.lessons,
      progress: () => structuredClone(this.#record.progress),
      saveProgress: (progress) => this.#update({ progress }),
      examState: () => readExamState(this.#host.folder),
      cluster: {
        proxmox: () => this.#installation.proxmox,
        reset: (startingState) => this.#update({ startingState, clusterId: newClusterId(), changes: [] }),
        changes: () => this.#record.changes ?? [],
        history: () => readHistory(this.#sim.cluster),
        nodes: () => this.#sim.cluster.nodes.map(switchesOf),
        change: async (change) => {
          changeHardware(this.#sim.cluster, change)
          await this.#saveOrLog()
        },
        speed: () => this.#sim.cluster.clock.speed,
        setSpeed: (speed) => this.#sim.cluster.clock.setSpeed(speed),
      },
    }
  }

  readonly #preferences: Preferences = {
    language: async () => this.#language,
    setLanguage: (_identity, chosenLanguage) => this.#update({ chosenLanguage }),
  }

  /** Runs `work` for a student's message or click, and keeps track of the student's language and active time. */
  async handle(chatLanguage: Language, work: (services: DispatchServices) => Promise<void>): Promise<void> {
    if (chatLanguage !== this.#record.chatLanguage) await this.#update({ chatLanguage })

    // Only update the active time in memory. It is saved with the record's next change, so read-only commands cause no
    // write.
    const nowMs = steadyNow()
    this.#record.progress = addActiveTime(this.#record.progress, (nowMs - this.#lastLineAtMs) / 1000)
    this.#lastLineAtMs = nowMs

    await work(this.services)

    const { progress } = this.#record
    if (isInCountedExam(progress) && !progress.mayRetake) await endExamNotice(this.#record, 'begun', this.#outbox)

    const hasLanguageChanged = this.#installation.language !== this.#language
    if (this.isReplaced || !hasLanguageChanged) return

    // Restart the installation, because the worker only reads the language for incidents at startup. Its jobs resume
    // afterwards.
    await this.#installation.stopWorker()
    await this.#installation.close()
    await this.#startInstallation()
  }

  /**
   * Saves a snapshot of the cluster, unless a task is running. The snapshot is taken immediately, so it is safe to use
   * the lab while the file is being written.
   */
  async saveIfPossible(): Promise<void> {
    if (this.isReplaced || !canSave(this.#sim.cluster)) return

    const bytes = saveCluster(this.#sim)
    await this.#clusterWrites.run(() => this.#files.saveCluster(this.#clusterId, bytes))
  }

  /** Saves the cluster after a change. A failure is only logged, because the change itself has been made. */
  async #saveOrLog(): Promise<void> {
    await this.saveIfPossible().catch((error) => this.#host.runtime.report(error, { student: this.#record.identity }))
  }

  /**
   * Saves and stops the lab. Running Proxmox tasks are finished first, and their jobs pick up the results on the next
   * start.
   */
  async stop(): Promise<void> {
    try {
      await this.#installation.stopWorker()
      await settle(this.#sim.cluster)
      await this.saveIfPossible()
      await this.#files.saveRecord(this.#record)
    } finally {
      await this.#close()
    }
  }

  /** Stops a cluster that has been replaced, and deletes everything stored about it. */
  async discard(): Promise<void> {
    try {
      await this.#installation.stopWorker()
      await this.#installation.endCards(notice('cluster-replaced', this.#language).title)
    } finally {
      await this.#close()
    }

    try {
      await deleteInstallation(this.#host, this.#clusterId)
      await this.#files.deleteCluster(this.#clusterId)
    } catch (error) {
      // Only log this. The new cluster has a different ID, so leftovers from this one don't need to block the student.
      this.#host.runtime.log.warn(
        { clusterId: this.#clusterId, err: error },
        'a replaced practice cluster was not deleted',
      )
    }
  }

  /** Adds a command to the record's list of the student's most recent changes to the cluster. */
  async #recordChange({ path, line }: Order, { kind, title, explain }: ChangePlan): Promise<void> {
    // An action is a small change without a job. Of those, only record the ones that change the simulated hardware.
    if (kind === 'action' && !hardwareCommands.includes(path)) return

    const { changes = [] } = this.#record
    await this.#update({ changes: [...changes, { path, line, title, explain }].slice(-maxKeptChanges) })
  }

  async #close(): Promise<void> {
    // Wait for pending writes, or one could recreate the file after it has been deleted.
    await this.#clusterWrites.run(async () => {})
    await this.#installation.close()
    await this.#outbox.close()
    await this.#sim.close()
  }

  /** Saves the change to the student's file, and only then applies it to the record in memory, which `Seat` shares. */
  async #update(change: Partial<StudentRecord>): Promise<void> {
    await this.#files.saveRecord({ ...this.#record, ...change })
    Object.assign(this.#record, change)
  }

  /** Restores the saved cluster, or builds a new one if there is none or it is corrupt. */
  async #loadCluster(): Promise<RunningSim> {
    const { clusterId } = this.#record
    try {
      return await restoreCluster(await this.#files.readCluster(clusterId))
    } catch (error) {
      const { code, syscall, message } = error as NodeJS.ErrnoException
      if (code === 'ENOENT') return this.#buildCluster()

      // A system error, such as running out of ports or file descriptors, doesn't mean that the saved cluster is
      // corrupt.
      if (syscall) throw error
      this.#host.runtime.log.warn({ clusterId, error: message }, 'a saved practice cluster cannot be read')
    }

    // The saved cluster is corrupt, so tell the student and build a new one.
    await this.#notify('cluster-lost', `lost-${clusterId}`)
    await this.#update({ clusterId: newClusterId() })
    await deleteInstallation(this.#host, clusterId)
    return this.#buildCluster()
  }

  /**
   * Builds the lesson's starting state. If that fails, falls back to a plain cluster, because the student needs a
   * cluster even to leave the lesson.
   */
  async #buildCluster(): Promise<RunningSim> {
    const { clusterId, startingState, progress } = this.#record
    try {
      return await startSimulation(startingState)
    } catch (error) {
      if (!(error instanceof StepFailed)) throw error

      const failure = { lesson: progress.lessonId, step: startingState.steps[error.stepIndex], error: error.message }
      this.#host.runtime.log.error(failure, 'the cluster of a lesson cannot be prepared')
    }

    await this.#notify('lesson-unprepared', `unprepared-${clusterId}`)
    return startSimulation({ scenario: 'cluster', steps: [] })
  }

  async #notify(code: 'cluster-lost' | 'lesson-unprepared', key: string): Promise<void> {
    const language = this.#language
    const message = notice(code, language)
    await this.#outbox.put({ key, target: this.#record.identity, language, message, stage: CardStage.final })
  }

  async #startInstallation(): Promise<void> {
    this.#installation = await startInstallation({
      host: this.#host,
      record: this.#record,
      sim: this.#sim,
      language: this.#language,
      outbox: this.#outbox,
      services: { student: this.student, preferences: this.#preferences },
      middleware: {
        // During an exam, add a warning to the commands that can cost the student points.
        plan: async (order, next, { catalogue }) => {
          const plan = await next(order)
          return plan.kind === 'answer' ? plan : withPrice(plan, order, catalogue.commandAt(order.path), this.student)
        },
      },
      observeChange: (order, plan) => this.#recordChange(order, plan),
    })
  }
}
