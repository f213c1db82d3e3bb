const maxStepMs = 250

class TimeLimitExceeded extends Error {}

/**
 * Rejects if `work` takes longer than `ms`. What comes of it afterwards is ignored. The time is counted in steps, and a stall of
 * this process counts as one: timers run before the answers that have arrived meanwhile are read.
 */
export async function withTimeLimit<T>(ms: number, work: Promise<T>): Promise<T> {
  let remainingSteps = Math.ceil(ms / maxStepMs)
  let timer: NodeJS.Timeout | undefined
  const timeout = new Promise<never>((_, reject) => {
    timer = setInterval(() => {
      remainingSteps -= 1
      if (remainingSteps <= 0) reject(new TimeLimitExceeded(`no answer within ${ms} ms`))
    }, ms / remainingSteps)
  })
  return Promise.race([work, timeout]).finally(() => clearInterval(timer))
}
