import fc from 'fast-check'
import { testSeed } from '../../../packages/interfaces/testing/generated-inputs.ts'

// By itself, fast-check takes another seed in every run.
fc.configureGlobal({ seed: testSeed() })
