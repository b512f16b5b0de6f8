"""Scores the rows of `main.ts --features FILE` with scikit-learn's IsolationForest, at the detector's settings."""
import sys

import pandas
from sklearn.ensemble import IsolationForest
from sklearn.metrics import roc_auc_score

THRESHOLD, HIGH = 0.6, 0.66

for data, rows in pandas.read_json(sys.argv[1], lines=True, dtype=False).groupby("data"):
    features = pandas.DataFrame(list(rows.features), index=rows.index).drop(columns="selector", errors="ignore")
    is_training = rows.group == "training"
    features = features.fillna(features[is_training].median()).fillna(0)
    forest = IsolationForest(n_estimators=800, max_samples=256, random_state=1).fit(features[is_training])
    later = rows[~is_training].assign(score=-forest.score_samples(features[~is_training]))
    ordinary = list(later[later.group == "ordinary"].score)
    for group, members in later.groupby("group"):
        scores = members.groupby("incident").score.max()
        area = roc_auc_score([0] * len(ordinary) + [1] * len(scores), ordinary + list(scores))
        print(f"{data}, {group}: anomalies {(scores >= THRESHOLD).mean():.2%}, high {(scores >= HIGH).mean():.2%}, ROC-AUC {area:.3f}")
