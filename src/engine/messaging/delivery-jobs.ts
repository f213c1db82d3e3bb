/** The BullMQ jobs that deliver cards. Queued jobs are stored, and call a thread's ID its `lane`. */

/** A job sends the unsent cards of one thread, or uploads the files of the card with the key `filesOf`. */
export type DeliveryJobData = ThreadJobData | { filesOf: string }

type ThreadJobData = { lane: string }

export const toThreadJob = (threadId: string): { name: string; data: ThreadJobData } => ({
  name: 'lane',
  data: { lane: threadId },
})

export const getThreadId = (data: ThreadJobData): string => data.lane
