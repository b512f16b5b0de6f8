import { expect, test } from 'vitest'
import { changedPaths } from './save-container.ts'

test('the changed files of a container are copied once, without its image and its mounts', () => {
  const diff = [
    ...['C /etc', 'C /etc/app.conf', 'C /usr', 'D /usr/old'],
    ...['A /uploads', 'A /uploads/2026', 'A /uploads/2026/a b.png'],
    ...['A /app', 'A /app/data', 'A /app/notes', 'C /sbin', 'A /sbin/docker-init'],
  ]
  const Mounts = [{ Type: 'volume', Destination: '/app/data' }]
  expect(changedPaths(diff.join('\n'), { Mounts })).toEqual(['/etc/app.conf', '/uploads', '/app/notes'])
})
