"""Compares the rounds of two stores, and says whether they decide an aim."""
import dataclasses
import math
import statistics

# The 97.5th percentile of Student's t-distribution for 1 to 12 degrees of freedom. The last one serves for more, and errs on the wide side.
STUDENT = (12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23, 2.20, 2.18)
# Further rounds are not worth their time once an interval is this narrow, even if it contains the aim.
PRECISION = 1.05


@dataclasses.dataclass(frozen=True)
class Ratio:
    """The geometric mean of the ratios of rounds with the same number, and its 95 % confidence interval."""
    mean: float
    low: float
    high: float
    rounds: int

    @classmethod
    def of(cls, values, others):
        """Returns None for fewer than two pairs, which have no spread."""
        logs = [math.log(value / other) for value, other in zip(values, others)]
        if len(logs) < 2:
            return None
        mean = statistics.fmean(logs)
        error = STUDENT[min(len(logs) - 1, len(STUDENT)) - 1] * statistics.stdev(logs) / math.sqrt(len(logs))
        return cls(math.exp(mean), math.exp(mean - error), math.exp(mean + error), len(logs))

    def judge(self, aim, below, between, above):
        return below if self.high < aim else above if self.low > aim else between

    def needs_rounds(self, aim):
        return self.low <= aim <= self.high and self.high / self.mean > PRECISION

    def __str__(self):
        return f"{self.mean:.2f} ({self.low:.2f} to {self.high:.2f})"
