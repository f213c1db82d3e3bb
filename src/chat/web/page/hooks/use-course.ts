import { useEffect, useState } from 'preact/hooks'
import { getAs, type Speaker } from '../api.ts'
import type { Member } from '../wire.ts'

/** `off`, `on`, or `class` where the server has nothing but the course. */
export const courseKind = document.documentElement.dataset.course ?? 'off'

export type Course = Member & { parts: typeof import('../course/parts.ts') }

const retryMs = 2000

/** What the person is in the course, and its parts of the page, which are loaded only where the course is on. */
export function useCourse(speaker: Speaker): Course | undefined {
  const [course, setCourse] = useState<Course>()
  useEffect(() => {
    let isCurrent = courseKind !== 'off'
    async function load(): Promise<void> {
      if (!isCurrent) return
      try {
        const [member, parts] = await Promise.all([
          getAs<Member>(speaker, '/api/classroom'),
          import('../course/parts.ts'),
        ])
        if (isCurrent) setCourse({ ...member, parts })
      } catch {
        setTimeout(load, retryMs)
      }
    }
    void load()
    return () => {
      isCurrent = false
    }
  }, [speaker.user])
  return course
}
