/** One night on call. It is stored as JSON in the student's progress. */
export interface ExamAttempt {
  /** The faults, names and nodes follow from it. */
  seed: number
  hintCount: number
  wrongAnswerCount: number
  /** The time between the student's lines, without long pauses. The student's lab counts it. */
  activeSeconds: number
  /** From 0 to 10. It exists once the exam is handed in. */
  grade?: number
}
