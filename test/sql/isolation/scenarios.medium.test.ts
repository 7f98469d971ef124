import { testScenarios } from './scenario-tests.ts';

testScenarios('others');
