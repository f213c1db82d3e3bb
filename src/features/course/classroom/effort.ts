/** Tracks how much time a student spends on each lesson and on the exam, based on the gaps between their messages. */
import type { Transcript } from './student.ts'

/** The most time that one gap can add. A student who is silent for longer has left or is doing something else. */
const maxPauseSeconds = 300

/**
 * Returns a copy of the progress with `pauseSeconds`, the time since the student's previous message, added to the open
 * lesson or the running exam.
 */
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
