/** Adds a student's working time to a copy of their progress in the course. */
import type { Transcript } from './student.ts'

/** A student who is silent for longer has left, or works on something else. */
const maxPauseSeconds = 300

export function addActiveTime(before: Transcript, pauseSeconds: number): Transcript {
  const progress = structuredClone(before)
  const seconds = Math.round(Math.min(pauseSeconds, maxPauseSeconds))

  if (progress.part === 'exam') {
    const exam = progress.exams?.at(-1)
    if (exam && exam.grade === undefined) exam.activeSeconds += seconds
  } else if (progress.lessonId !== undefined) {
    const result = progress.results[progress.lessonId] ?? { checkCount: 0, hintCount: 0 }
    progress.results[progress.lessonId] = { ...result, activeSeconds: (result.activeSeconds ?? 0) + seconds }
  }
  return progress
}
