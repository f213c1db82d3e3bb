/**
 * A student's simulated cluster and the installation of Quorum that manages it, while they run.
 *
 * The student's record names their cluster by an id. A reset, as at the start of a lesson, only writes a new id and
 * starting state to the record. `Seat` then sees `isReplaced`, discards this lab and starts another. So the command
 * that asked for the reset can still finish and answer.
 *
 * A cluster is saved to a file only while it is idle. After a crash the student gets the last saved cluster, or the
 * lesson's starting state if there is none.
 */

import { setFlagsFromString } from 'node:v8'
import { CardStage } from '../../core/cards/outbox.ts'
import type { ChangePlan } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { Order } from '../../core/order.ts'
import type { Preferences } from '../../core/services.ts'
import { steadyNow } from '../../core/time.ts'
import { addActiveTime } from '../../features/course/classroom/effort.ts'
import { notice } from '../../features/course/classroom/notices.ts'
import { SerialQueue } from '../../features/course/classroom/serial-queue.ts'
import { practiceCluster, type Student } from '../../features/course/classroom/student.ts'
import {
  languageOf,
  newClusterId,
  type StudentFiles,
  type StudentRecord,
} from '../../features/course/classroom/student-files.ts'
import { StudentOutbox } from '../../features/course/classroom/student-outbox.ts'
import { withPrice } from '../../features/course/exam/prices.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { type LabState, labState } from '../../simulator/lab-state.ts'
import { isIdle, restoreCluster, saveCluster, settle } from '../../simulator/saved-cluster.ts'
import type { RunningSim } from '../../simulator/sim.ts'
import { readExamState } from './class-exam.ts'
import { readHistory, recordHistory } from './cluster-history.ts'
import { nameReadyMadeCluster, withClusterIdentity } from './cluster-identity.ts'
import { deleteInstallation, type Host, type StudentInstallation, startInstallation } from './installation.ts'
import { changeHardware, switchesOf } from './run-step.ts'
import { StepFailed, startSimulation } from './simulation.ts'

const maxKeptChanges = 100

/** These commands change the simulated hardware. The other `learn` commands only lead through the course. */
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
  /** The cluster that runs. After a reset the record names another one. */
  #clusterId!: string

  private constructor(host: Host, files: StudentFiles, record: StudentRecord) {
    this.#host = host
    this.#files = files
    this.#record = record
    this.#outbox = new StudentOutbox(
      record,
      host.runtime,
      // A notice about a damaged cluster is sent before any runs.
      (message) => (this.#sim ? withClusterIdentity(message, this.#sim) : message),
    )
    this.student = this.#createStudent()
  }

  static async start(host: Host, files: StudentFiles, record: StudentRecord): Promise<StudentLab> {
    // The tight limit of `limitGarbage` would make a class collect its whole heap every few seconds.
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

  get sim(): RunningSim {
    return this.#sim
  }

  get isReplaced(): boolean {
    return this.#clusterId !== this.#record.clusterId
  }

  get #language(): Language {
    return languageOf(this.#record)
  }

  state = (): LabState => labState(this.#sim.cluster)

  #createStudent(): Student {
    return {
      lessons: this.#host.lessons,
      progress: () => structuredClone(this.#record.progress),
      saveProgress: (progress) => this.#update({ progress }),
      examState: () => readExamState(this.#host.folder),
      cluster: {
        proxmox: () => this.services.clusters.get(practiceCluster),
        reset: (startingState) => this.#update({ startingState, clusterId: newClusterId(), changes: [] }),
        changes: () => this.#record.changes ?? [],
        history: () => readHistory(this.#sim.cluster),
        nodes: () => this.#sim.cluster.nodes.map(switchesOf),
        change: (change) => changeHardware(this.#sim.cluster, change),
        speed: () => this.#sim.cluster.clock.speed,
        setSpeed: (speed) => this.#sim.cluster.clock.setSpeed(speed),
      },
    }
  }

  readonly #preferences: Preferences = {
    language: async () => this.#language,
    setLanguage: (_identity, chosenLanguage) => this.#update({ chosenLanguage }),
  }

  /** Handles a line or a click of the student. */
  async handle(chatLanguage: Language, work: (services: DispatchServices) => Promise<void>): Promise<void> {
    if (chatLanguage !== this.#record.chatLanguage) await this.#update({ chatLanguage })

    // The time is written with the next change of the record, so that a line that only reads costs no write.
    const nowMs = steadyNow()
    this.#record.progress = addActiveTime(this.#record.progress, (nowMs - this.#lastLineAtMs) / 1000)
    this.#lastLineAtMs = nowMs

    await work(this.services)

    const hasLanguageChanged = this.#installation.language !== this.#language
    if (this.isReplaced || !hasLanguageChanged) return

    // A worker reads the language of incidents when it starts. Its jobs go on afterwards.
    await this.#installation.stopWorker()
    await this.#installation.close()
    await this.#startInstallation()
  }

  /** Saves the cluster as it is at the call. Other calls may follow before the file is written. */
  async saveIfIdle(): Promise<void> {
    if (!isIdle(this.#sim.cluster)) return

    const bytes = saveCluster(this.#sim)
    await this.#clusterWrites.run(() => this.#files.saveCluster(this.#clusterId, bytes))
  }

  /** Running tasks are brought to their end first. Their jobs find the results at the next start. */
  async stop(): Promise<void> {
    try {
      await this.#installation.stopWorker()
      await settle(this.#sim.cluster)
      await this.saveIfIdle()
      await this.#files.saveRecord(this.#record)
    } finally {
      await this.#close()
    }
  }

  /** Stops a cluster that has been replaced, and deletes all that is stored about it. */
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
      // The new cluster has another id, so what is left of this one must not hold up the student.
      this.#host.runtime.log.warn(
        { clusterId: this.#clusterId, err: error },
        'a replaced practice cluster was not deleted',
      )
    }
  }

  async #keepChange({ path, line }: Order, { kind, title, explain }: ChangePlan): Promise<void> {
    if (kind === 'act' && !hardwareCommands.includes(path)) return

    const { changes = [] } = this.#record
    await this.#update({ changes: [...changes, { path, line, title, explain }].slice(-maxKeptChanges) })
  }

  async #close(): Promise<void> {
    // A file that is still being written would come back after it has been deleted.
    await this.#clusterWrites.run(async () => {})
    await this.#installation.close()
    await this.#outbox.close()
    await this.#sim.close()
  }

  async #update(change: Partial<StudentRecord>): Promise<void> {
    await this.#files.saveRecord({ ...this.#record, ...change })
    Object.assign(this.#record, change)
  }

  async #loadCluster(): Promise<RunningSim> {
    const { clusterId } = this.#record
    try {
      return await restoreCluster(await this.#files.readCluster(clusterId))
    } catch (error) {
      const { code, syscall, message } = error as NodeJS.ErrnoException
      if (code === 'ENOENT') return this.#buildCluster()

      // A machine that is out of ports or open files says nothing about the saved cluster.
      if (syscall) throw error
      this.#host.runtime.log.warn({ clusterId, error: message }, 'a saved practice cluster cannot be read')
    }

    // The saved cluster is damaged, so the student is told and gets a new one.
    await this.#notify('cluster-lost', `lost-${clusterId}`)
    await this.#update({ clusterId: newClusterId() })
    await deleteInstallation(this.#host, clusterId)
    return this.#buildCluster()
  }

  /** A lesson that cannot be prepared must not lock the student out, who needs a cluster even to leave that lesson. */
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
    await this.#outbox.put({ key, target: this.#record.identity, language, message, order: CardStage.final })
  }

  async #startInstallation(): Promise<void> {
    this.#installation = await startInstallation({
      host: this.#host,
      record: this.#record,
      sim: this.#sim,
      language: this.#language,
      outbox: this.#outbox,
      services: {
        student: this.student,
        preferences: this.#preferences,
        amendPlan: (plan, order, command) => withPrice(plan, order, command, this.student),
        observeChange: (order, plan) => this.#keepChange(order, plan),
      },
    })
  }
}
