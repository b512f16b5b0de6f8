import { describe, expect, test } from 'vitest'
import type { Snapshot } from '../clique-engine.ts'
import { applyHeader, signingProblem } from './snapshot.ts'

/**
 * Blocks in the notation `A`: signed by A without a vote; `A+C`: A votes to add C; `A-C`: A votes to remove C.
 * The expected result is the list of signers, or the error.
 */
const cases: readonly { rule: string; signers: string; blocks: string; result: string; epoch?: number }[] = [
  { rule: 'a single signer keeps signing', signers: 'A', blocks: 'A', result: 'A' },
  {
    rule: 'adding a signer requires more than half of the current signers',
    signers: 'A',
    blocks: 'A+B B A+C',
    result: 'AB',
  },
  {
    rule: 'with four signers, a change requires three votes',
    signers: 'AB',
    blocks: 'A+C B+C A+D B+D C A+E B+E',
    result: 'ABCD',
  },
  { rule: 'a single signer can remove itself', signers: 'A', blocks: 'A-A', result: '' },
  { rule: 'with two signers, a removal requires both votes', signers: 'AB', blocks: 'A-B', result: 'AB' },
  { rule: 'a signer can vote for its own removal', signers: 'AB', blocks: 'A-B B-B', result: 'A' },
  { rule: 'two of three signers can remove the third', signers: 'ABC', blocks: 'A-C B-C', result: 'AB' },
  { rule: 'two of four signers cannot remove another', signers: 'ABCD', blocks: 'A-C B-C', result: 'ABCD' },
  { rule: 'three of four signers can remove the fourth', signers: 'ABCD', blocks: 'A-D B-D C-D', result: 'ABC' },
  { rule: 'a repeated vote to add counts once', signers: 'AB', blocks: 'A+C B A+C B A+C', result: 'AB' },
  {
    rule: 'votes to add several accounts can be pending at the same time',
    signers: 'AB',
    blocks: 'A+C B A+D B A B+D A B+C',
    result: 'ABCD',
  },
  { rule: 'a repeated vote to remove counts once', signers: 'AB', blocks: 'A-B B A-B B A-B', result: 'AB' },
  {
    rule: 'votes to remove several signers can be pending at the same time',
    signers: 'ABCD',
    blocks: 'A-C B C A-D B C A B-D C-D A B-C',
    result: 'AB',
  },
  {
    rule: 'votes to remove a signer end when the voter is removed',
    signers: 'ABC',
    blocks: 'C-B A-C B-C A-B',
    result: 'AB',
  },
  {
    rule: 'votes to add a signer end when the voter is removed',
    signers: 'ABC',
    blocks: 'C+D A-C B-C A+D',
    result: 'AB',
  },
  {
    rule: 'a vote changes only its own candidate, even if another one now has enough votes',
    signers: 'ABCD',
    blocks: 'A-C B C A-D B-C C A B-D C-D',
    result: 'ABC',
  },
  {
    rule: 'a change that has enough votes after a removal takes effect with the next vote on it',
    signers: 'ABCD',
    blocks: 'A-C B C A-D B-C C A B-D C-D A C-C',
    result: 'AB',
  },
  {
    rule: 'a change that has enough votes after a removal can lose them with the next vote on it',
    signers: 'ABCD',
    blocks: 'A-C B C A-D B-C C A B-D C-D A B+C',
    result: 'ABC',
  },
  {
    rule: 'votes on an account end when it is added or removed',
    signers: 'ABCDE',
    blocks: 'A+F B+F C+F D-F E-F B-F C-F D+F E+F B-A C-A D-A B+F',
    result: 'BCDEF',
  },
  { rule: 'a checkpoint ends all votes', signers: 'AB', blocks: 'A+C B A B+C', epoch: 3, result: 'AB' },
  {
    rule: 'other accounts may not sign',
    signers: 'A',
    blocks: 'B',
    result: 'signer at height 1: expected one of A, found B',
  },
  {
    rule: 'a signer must wait before it signs again',
    signers: 'AB',
    blocks: 'A A',
    result: 'A signed block 1 and may sign again from 3, not 2',
  },
  {
    rule: 'a checkpoint does not shorten the wait',
    signers: 'ABC',
    blocks: 'A B A A',
    epoch: 3,
    result: 'A signed block 3 and may sign again from 5, not 4',
  },
]

function resultOf({ signers, blocks, epoch = 30_000 }: (typeof cases)[number]): string {
  let snapshot: Snapshot = { signers: [...signers], recents: new Map(), votes: [] }
  for (const [index, block] of blocks.split(' ').entries()) {
    const [signer = '', sign, candidate = ''] = block
    const problem = signingProblem(snapshot, signer, index + 1)
    if (problem) return problem.detail
    const vote = sign === undefined ? undefined : { candidate, authorize: sign === '+' }
    snapshot = applyHeader(snapshot, { number: index + 1, signer, vote }, epoch)
  }
  return snapshot.signers.join('')
}

describe('the signers of a Clique chain', () => {
  test.for(cases)('$rule', (example) => expect(resultOf(example)).toBe(example.result))
})
